import { Planner } from '@carillon/model'
import { FakeClock } from '@carillon/runtime/testing'
import { expect, it } from 'vitest'
import { assigned, four, inputs } from '../../../../model/src/test-support/plan-fixtures.ts'
import { OwnerTracker } from './owner-tracker.ts'

it('tracks the owner and election time of each address of a Service separately', () => {
  const clock = new FakeClock()
  const planner = new Planner()
  const messages: string[] = []
  const owners = new OwnerTracker(clock, ({ message }) => messages.push(message))
  const update = (addresses: readonly string[], alive = four): readonly string[] => {
    messages.length = 0
    const services = addresses.length === 0 ? {} : { 'default/web': assigned(...addresses) }
    owners.update(planner.update(inputs({ alive, assigned: services })))
    return [...messages]
  }
  const three = ['192.168.1.240', '192.168.1.241', '192.168.1.242']
  const found = update(three)
  expect(found).toHaveLength(3)
  for (const [i, address] of three.entries())
    expect(found[i]).toMatch(new RegExp(`^default/web \\(${address}\\): nobody -> node-`))
  const second = found[1]?.split(' ').at(-1)
  const start = clock.date()
  clock.advance(1000)
  const moved = update(
    three,
    four.filter(name => name !== second),
  )
  expect(moved).toEqual([expect.stringContaining(`default/web (192.168.1.241): ${second} -> `)])
  expect([0, 1, 2].map(place => owners.since('default/web', place))).toEqual([start, clock.date(), start])
  clock.advance(1000)
  update(three.slice(0, 1))
  expect([0, 1, 2].map(place => owners.since('default/web', place))).toEqual([start, undefined, undefined])
  expect(update([])).toHaveLength(1)
})
