import { expect, it } from 'vitest'
import { countSuspends } from './suspend-aware-clock.ts'

it('counts a suspend, and ignores steps of the wall clock', () => {
  let [wall, uptime] = [0, 0]
  const clock = countSuspends(
    { now: () => 7, date: () => new Date(wall), after: () => () => {} },
    () => uptime,
  )
  const after = (wallMs: number, uptimeMs: number) => {
    wall += wallMs
    uptime += uptimeMs
    return clock.now()
  }
  expect([after(3000, 0), after(5000, 5000), after(-9000, 0), after(1000, 1000)]).toEqual([
    7, 5007, 5007, 6007,
  ])
})
