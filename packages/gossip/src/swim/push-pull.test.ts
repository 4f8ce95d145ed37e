import { noMetrics } from '@carillon/runtime'
import { FakeClock, RecordingLogger, seededRandom, settle } from '@carillon/runtime/testing'
import { expect, it } from 'vitest'
import { LocalLag } from '../local-lag.ts'
import { MessageCounters } from '../message-counters.ts'
import { profiles } from '../profile.ts'
import type { NodeAddress } from './node-address.ts'
import { PushPull } from './push-pull.ts'
import { Swim } from './swim.ts'

const vsn = Uint8Array.of(1, 5, 2, 0, 0, 0)
const none = new Uint8Array()
const settings = { ...profiles.lan, pushPullIntervalMs: 0 }

/** A node with `others` peers, and the targets of its push/pulls. */
function lab(others: number, seed = 1, lagMs = () => 0) {
  const clock = new FakeClock()
  const lag = new LocalLag(clock, () => others + 1, lagMs)
  const newMembers: number[] = []
  const swim = new Swim({
    name: 'self',
    address: { addr: Uint8Array.of(10, 0, 0, 1), port: 7946 },
    meta: none,
    vsn,
    settings,
    clock: lag.stretched(clock),
    slowdown: () => lag.stretch(1),
    random: seededRandom(seed),
    transport: { packet: () => {}, repeat: () => {}, room: () => 1400, streamPing: async () => false },
    delegate: {},
    emit: () => {},
  })
  swim.start()
  const dialer = {
    pushPull: async ({ addr }: NodeAddress) => {
      newMembers.push((addr[2] ?? 0) * 256 + (addr[3] ?? 0))
      return swim.table(false)
    },
  }
  const counters = new MessageCounters(noMetrics, new RecordingLogger(), clock)
  const pushPull = new PushPull({ swim, dialer, counters, clock })
  swim.setListener({
    needsPushPull: () => {},
    suspected: () => {},
    changed: () => {},
    refuted: () => {},
    declaredDead: () => {},
    rejoined: member => pushPull.syncRejoined(member),
    nameConflict: () => {},
    allPeersSilent: () => false,
    isIsolated: () => false,
    isHeard: () => false,
  })
  const alive = (host: number, incarnation: number): void =>
    swim.alive({
      type: 'alive',
      incarnation,
      node: `node-${host}`,
      addr: Uint8Array.of(10, 1, host >> 8, host & 255),
      port: 7946,
      meta: none,
      vsn,
    })
  const dead = (host: number, incarnation: number, from = 'self'): void => {
    swim.dead({ type: 'dead', incarnation, node: `node-${host}`, from })
  }
  for (let host = 1; host <= others; host++) alive(host, 1)
  const pass = async (ms: number): Promise<void> => {
    clock.advance(ms)
    await settle()
  }
  const rejoinBriefly = (count: number): void => {
    for (let host = 1; host <= count; host++) {
      dead(host, 1)
      alive(host, 2)
      // Dead again, so that the exchange with a rejoined member is skipped.
      dead(host, 2)
    }
  }
  return { newMembers, alive, dead, rejoinBriefly, pass }
}

it('runs one delayed push/pull with a dead member that rejoins', async () => {
  const { newMembers, alive, dead, pass } = lab(4)
  dead(2, 1)
  alive(2, 2)
  dead(2, 2)
  alive(2, 3)
  expect(newMembers).toEqual([])
  await pass(2 * settings.gossipIntervalMs)
  expect(newMembers).toEqual([2])
  await pass(60_000)
  expect(newMembers).toEqual([2])
})

it('skips that push/pull if the member is dead again, had left, or is new', async () => {
  const { newMembers, alive, dead, pass } = lab(4)
  dead(2, 1)
  alive(2, 2)
  dead(2, 2)
  dead(3, 1, 'node-3')
  alive(3, 2)
  alive(5, 1)
  await pass(60_000)
  expect(newMembers).toEqual([])
})

it('only a few nodes of a large cluster run a push/pull with a rejoined member', async () => {
  let welcomed = 0
  for (let seed = 1; seed <= 400; seed++) {
    const { newMembers, alive, dead, pass } = lab(399, seed)
    dead(2, 1)
    alive(2, 2)
    await pass(1000)
    welcomed += newMembers.length
  }
  expect(welcomed).toBeGreaterThanOrEqual(1)
  expect(welcomed).toBeLessThanOrEqual(12)
})

it.each([
  [15, 0],
  [16, 3],
  [100, 3],
])(
  'after %i members have rejoined a cluster of 400, runs %i push/pulls with random members',
  async (count, exchanges) => {
    const { newMembers, rejoinBriefly, pass } = lab(399)
    rejoinBriefly(count)
    await pass(5000)
    expect(newMembers).toHaveLength(exchanges)
    await pass(60_000)
    expect(newMembers).toHaveLength(exchanges)
  },
)

it.each([
  { lag: 'begins after', earlierLagMs: 0, exchanges: 3 },
  { lag: 'precedes', earlierLagMs: 50, exchanges: 0 },
])('runs $exchanges push/pulls in 5 s if a lag $lag 16 rejoins', async ({ earlierLagMs, exchanges }) => {
  let lagMs = earlierLagMs
  const { newMembers, rejoinBriefly, pass } = lab(399, 1, () => lagMs)
  rejoinBriefly(16)
  lagMs = 50
  await pass(5000)
  expect(newMembers).toHaveLength(exchanges)
  await pass(80_000)
  expect(newMembers).toHaveLength(3)
})
