import type { SpeakerEvents } from '@carillon/core'
import type { Plan } from '@carillon/model'
import { silentLogger } from '@carillon/runtime'
import { FakeClock } from '@carillon/runtime/testing'
import { EventEmitter } from 'eventemitter3'
import { expect, it } from 'vitest'
import type { VipSelector } from '../vip-selector.ts'
import type { Move } from './move-hook.ts'
import type { Release } from './release-hook.ts'
import type { Role } from './role-log.ts'
import { VipHooks } from './vip-hooks.ts'

/** The hooks of host a, called once for each group. */
function setUp({ selector = {} as VipSelector, earlier = [] as readonly Role[] } = {}) {
  const clock = new FakeClock()
  const events = new EventEmitter<SpeakerEvents>()
  const calls: string[] = []
  const stored = { roles: earlier }
  const hook = (kind: string) =>
    Object.assign(async ({ addresses }: Move | Release) => void calls.push(`${kind} ${addresses}`), {
      selector,
    })
  const write = async (roles: readonly Role[]) => {
    stored.roles = roles
  }
  new VipHooks(
    { node: 'a', events },
    { onMove: [hook('move')], onRelease: [hook('release')], perGroup: true },
    { clock, log: silentLogger, roles: { earlier, write } },
  )
  /** Applies a plan, and returns the calls that follow. */
  async function plan(
    node: string | undefined,
    group: readonly string[],
    singles: Record<string, string> = {},
    strays: readonly string[] = [],
  ) {
    const owners = [...group.map(address => [address, node] as const), ...Object.entries(singles)]
    const addresses = new Map(
      owners.map(([address, owner]) => [
        address,
        { address, node: owner, services: [address], decidedBy: address },
      ]),
    )
    const services = new Map([...group, ...strays].map(address => [address, { syncGroup: 'gateway' }]))
    events.emit('plan:changed', { addresses, services } as unknown as Plan)
    await clock.advanceAsync(5000)
    return calls.splice(0)
  }
  return { plan, stored }
}

it('calls no hook when the first VIP of a group comes or goes, and keeps the role', async () => {
  const { plan, stored } = setUp()
  expect(await plan('a', ['2', '3'])).toEqual(['move 2,3'])
  expect(await plan('a', ['1', '2', '3'])).toEqual([])
  expect(stored.roles).toMatchObject([{ address: '1', needsRelease: true }])
  expect(await plan('a', ['3', '4'])).toEqual([])
  expect(await plan('b', ['0', '3', '4'])).toEqual(['release 0,3,4'])
  expect(await plan('a', ['3', '4'])).toEqual(['move 3,4'])
  expect(await plan(undefined, ['3', '4'])).toEqual(['release 3,4'])
})

it('calls no release hook for the group when a VIP joins it or leaves it for another host', async () => {
  const { plan } = setUp()
  await plan('a', ['2', '3'], { 1: 'a' })
  expect(await plan('a', ['1', '2', '3'])).toEqual([])
  expect(await plan('a', ['2', '3'], { 1: 'b' })).toEqual([])
})

it('gives no role to a standby that holds a member which the owner does not list yet', async () => {
  const { plan } = setUp()
  await plan('b', ['2', '3'])
  expect(await plan('b', ['2', '3'], { 1: 'a' }, ['1'])).toEqual([])
  expect(await plan('b', ['1', '2', '3'])).toEqual([])
})

it('releases a single VIP that joins the group of another host', async () => {
  const { plan } = setUp()
  await plan('b', ['2', '3'], { 4: 'a' })
  expect(await plan('b', ['2', '3', '4'])).toEqual(['release 4'])
})

it('does not call the release hook of a removed member for the rest of the group', async () => {
  const { plan } = setUp({ selector: { address: '3' } })
  expect(await plan('a', ['1', '2', '3'])).toEqual(['move 1,2,3'])
  expect(await plan('a', ['1', '2'])).toEqual([])
})

it.each([
  ['a', 'move 1,2,3'],
  ['b', 'release 1,2,3'],
])(
  'continues a stored role although the group has grown meanwhile, with the owner %s',
  async (owner, call) => {
    const { plan } = setUp({ earlier: [{ address: '2', service: '2', needsRelease: true }] })
    expect(await plan(owner, ['1', '2', '3'])).toEqual([call])
  },
)
