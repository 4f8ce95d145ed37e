import type { Advertisement, Plan } from '@carillon/model'
import { FakeClock, MemoryMembership } from '@carillon/runtime/testing'
import { expect, it } from 'vitest'
import { Peers } from '../inputs/peers.ts'
import { ExternalClaimOrder } from './external-claim-order.ts'
import { Overlaps } from './overlaps.ts'

const names = Array.from({ length: 40 }, (_, i) => `peer-${i}`)
const vips = names.map((_, i) => `10.0.0.${100 + i}`)
const held = vips.map(address => ({ address }) as Advertisement)
const connected = { isIsolated: false, doUplinksReply: true }
const planOf = (owners: readonly string[]) =>
  ({ addresses: new Map(owners.map((node, i) => [vips[i], { node }])) }) as unknown as Plan
const ownPlan = planOf(names.map(() => 'self'))
const encode = (value: unknown) => new TextEncoder().encode(JSON.stringify(value))

/** A node with 40 peers. Each message takes 10 ms. */
function cluster({ isOutdated = false } = {}) {
  const clock = new FakeClock()
  const state = { run: 'a', open: 0, peak: 0, receive: (_: Uint8Array) => {} }
  const sent: { to: string; at: number; ms?: number; isRelayed?: boolean; ages?: [string, number][] }[] = []
  const meta = () => encode({ carillon: 11, knows: '1', run: state.run })
  const membership = Object.assign(new MemoryMembership('self'), {
    members: () => names.map(name => ({ name, address: '', liveness: 'alive' as const, meta: meta() })),
    receive(listener: typeof state.receive) {
      state.receive = listener
    },
    async send(to: string, message: Uint8Array) {
      sent.push({ to, at: clock.now(), ...JSON.parse(new TextDecoder().decode(message)) })
      state.open++
      state.peak = Math.max(state.peak, state.open)
      await new Promise<void>(resolve => clock.after(10, resolve))
      state.open--
      return true
    },
  })
  const peers = new Peers('self', membership)
  const context = {
    node: 'self',
    clock,
    membership,
    peers,
    isOutdated: () => isOutdated,
    ended() {},
    overtaken() {},
  }
  return { clock, state, sent, context, startedAt: clock.now() }
}

it('notifies 40 next owners and their relays over eight connections', async () => {
  const { clock, state, sent, context } = cluster()
  using overlaps = new Overlaps(context)
  overlaps.update(ownPlan, held)
  overlaps.update(planOf(names), [])
  await clock.run(500)
  expect(sent).toHaveLength(80)
  expect(state.peak).toBe(8)
})

it('an outdated node notifies each peer once, and only two peers relay', async () => {
  const { clock, sent, context } = cluster({ isOutdated: true })
  using overlaps = new Overlaps(context)
  overlaps.update(ownPlan, held)
  overlaps.update(planOf([]), [])
  await clock.run(500)
  expect(sent.map(({ to }) => to)).toEqual(names)
  expect(sent.filter(({ isRelayed }) => !isRelayed)).toHaveLength(2)
})

it('reports claims over eight connections, with their age at the time of sending', async () => {
  const { clock, state, sent, context, startedAt } = cluster()
  using claims = new ExternalClaimOrder(context)
  claims.update(ownPlan, held, connected)
  claims.update(planOf(names), [], connected)
  await clock.run(500)
  const reports = sent.flatMap(({ at, ages = [] }) => ages.map(([vip, age]) => [vip, at - age]))
  expect(reports).toEqual(vips.map(vip => [vip, startedAt]))
  expect(state.peak).toBe(8)
})

it('requests the uptime of a restarted rack over eight connections', async () => {
  const { clock, state, sent, context } = cluster()
  using claims = new ExternalClaimOrder(context)
  claims.update(ownPlan, held, connected)
  state.run = 'b'
  claims.update(ownPlan, held, connected)
  await clock.run(500)
  expect(sent.map(({ to }) => to)).toEqual(names)
  expect(state.peak).toBe(8)
})

it('responds to 40 owners over eight connections, with the uptime at the time of sending', async () => {
  const { clock, state, sent, context, startedAt } = cluster()
  using _claims = new ExternalClaimOrder(context)
  for (const from of names) state.receive(encode({ says: 'uptimeRequest', from }))
  await clock.run(500)
  expect(sent.map(({ at, ms = 0 }) => at - ms)).toEqual(names.map(() => startedAt))
  expect(state.peak).toBe(8)
})
