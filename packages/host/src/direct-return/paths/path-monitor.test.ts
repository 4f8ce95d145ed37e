import { FakeClock } from '@carillon/runtime/testing'
import { expect, it } from 'vitest'
import { PathMonitor } from './path-monitor.ts'

/** Monitors one path, whose probes get these results and then succeed. */
function monitored(...results: boolean[]) {
  const clock = new FakeClock()
  const changes: string[][] = []
  const probe = async (ms: number) =>
    (results.shift() ?? true) || new Promise<boolean>(done => clock.after(ms, () => done(false)))
  const monitor = new PathMonitor(
    clock,
    () => new Map([['n2', probe]]),
    () => changes.push([...monitor.failed]),
  )
  monitor.start()
  return { clock, changes, monitor }
}

it('tolerates two lost probes in a row', async () => {
  const { clock, changes } = monitored(false, false, true, false, false)
  await clock.advanceAsync(10_000)
  expect(changes).toEqual([])
})

it('fails a path within four seconds of its last response, and restores it with the next', async () => {
  const { clock, changes } = monitored(true, false, false, false, false, false)
  await clock.advanceAsync(4000)
  expect(changes).toEqual([['n2']])
  await clock.advanceAsync(1000)
  expect(changes).toEqual([['n2'], []])
})

it('ignores a round that ends after disposal', async () => {
  const { clock, changes, monitor } = monitored(false, false, false)
  await clock.advanceAsync(2000)
  monitor[Symbol.dispose]()
  await clock.advanceAsync(10_000)
  expect(changes).toEqual([])
})
