import { encodeNodeMetadata } from '@carillon/model/unstable'
import type { Member } from '@carillon/runtime'
import { FakeClock, MemoryMembership, RecordingLogger, settle } from '@carillon/runtime/testing'
import { describe, expect, it } from 'vitest'
import { Peers } from '../peers.ts'
import { Rejoin } from './rejoin.ts'

/** Speakers whose state is set by the test. */
class Members extends MemoryMembership {
  states: Readonly<Record<string, Member['liveness']>> = { a: 'alive', b: 'alive' }

  inHoldDown: readonly string[] = []
  unconfirmed: readonly string[] = []

  publish(): void {}

  override become(...alive: readonly string[]): void {
    this.states = Object.fromEntries(alive.map(name => [name, 'alive']))
    this.events.emit('membership:changed')
  }

  override mark(name: string, liveness: Member['liveness']): void {
    this.states = { ...this.states, [name]: liveness }
    this.events.emit('membership:changed')
  }

  override members(): readonly Member[] {
    return Object.entries(this.states).map(([name, liveness]) => {
      const held = this.inHoldDown.includes(name) && { held: true as const }
      const last = this.unconfirmed.includes(name) && { last: true as const }
      const meta = encodeNodeMetadata({ knows: '', unable: {}, without: {}, ...held, ...last })
      return { name, address: '', liveness, meta }
    })
  }

  override alive(): ReadonlySet<string> {
    return new Set(Object.keys(this.states).filter(name => this.states[name] === 'alive'))
  }
}

function setup({ answers }: { readonly answers?: () => Promise<boolean> } = {}) {
  const clock = new FakeClock()
  const log = new RecordingLogger()
  const membership = new Members('a')
  const refreshes: (() => void)[] = []
  const reclaims: number[] = []
  const rejoin = new Rejoin({
    clock,
    log,
    membership,
    peers: new Peers('a', membership),
    source: {
      refresh: () => new Promise<void>(resolve => refreshes.push(resolve)),
      ...(answers && { answers }),
    },
    holdDownMs: 0,
    hasKubeProxy: answers !== undefined,
    whenIsolated: 'announce',
    report: () => {},
    prepare: async () => {},
    changed: () => {},
    reclaim: () => reclaims.push(clock.now()),
    isServing: () => false,
    isInDoubt: () => false,
    uplinks: { isCutOff: false, hasLostGateway: () => false },
  })
  const isCatchingUp = (): boolean => rejoin.policy.probesFirst && !rejoin.policy.isIsolated
  return { clock, membership, rejoin, refreshes, isCatchingUp, reclaims }
}

describe('Rejoin after a partition', () => {
  it('waits for a source refresh that started after the last outage, for at most ten seconds', async () => {
    const { clock, membership, rejoin, refreshes, isCatchingUp } = setup()
    rejoin.join()
    await clock.advanceAsync(1000)
    for (let i = 0; i < 2; i++) {
      membership.stand('isolated')
      membership.stand('confirmed')
      await clock.advanceAsync(9000)
    }
    refreshes[0]?.()
    await settle()
    expect(isCatchingUp()).toBe(true)
    refreshes[1]?.()
    await settle()
    expect(isCatchingUp()).toBe(false)
    membership.stand('isolated')
    membership.stand('confirmed')
    await clock.advanceAsync(9999)
    expect(isCatchingUp()).toBe(true)
    await clock.advanceAsync(1)
    expect(isCatchingUp()).toBe(false)
  })
})

it.each([
  ['responds skips the hold-down', true, false],
  ['does not respond enters hold-down', false, true],
])('an isolated node whose API server %s', async (_, doesAnswer, isHeld) => {
  const { clock, membership, rejoin, refreshes } = setup({ answers: async () => doesAnswer })
  rejoin.join()
  await clock.advanceAsync(1000)
  membership.stand('isolated')
  await clock.advanceAsync(2000)
  membership.stand('confirmed')
  refreshes[0]?.()
  await clock.advanceAsync(500)
  expect(rejoin.policy.lowestPriority).toBe(isHeld)
  await clock.advanceAsync(5000)
  expect(rejoin.policy.lowestPriority).toBe(false)
})

it.each([
  ['was dead', 'dead'],
  ['was dead, and is forgotten', undefined],
  ['had left', 'left'],
] as const)('re-announces when a peer comes back that %s', async (_, away) => {
  const { clock, membership, rejoin, reclaims } = setup()
  membership.become('a', 'b')
  rejoin.join()
  if (away) membership.mark('b', away)
  else membership.become('a')
  await clock.advanceAsync(60_000)
  membership.mark('b', 'alive')
  await clock.advanceAsync(1000)
  expect(reclaims).toEqual([60_300])
})

it('a member may claim addresses again once a joining peer is confirmed', async () => {
  const { clock, membership, rejoin, refreshes } = setup()
  rejoin.join()
  refreshes[0]?.()
  await clock.advanceAsync(20_000)
  membership.unconfirmed = ['c']
  membership.become('a', 'b', 'c')
  expect(rejoin.policy.isConverged).toBe(false)
  membership.unconfirmed = []
  membership.events.emit('meta:changed')
  expect(rejoin.policy.isConverged).toBe(true)
})

it.each([
  [
    'a dead peer comes back in hold-down',
    (membership: Members) => {
      membership.mark('b', 'dead')
      membership.inHoldDown = ['b']
      membership.mark('b', 'alive')
    },
  ],
  [
    'a pause ends',
    (membership: Members) => {
      membership.stand('paused')
      membership.stand('confirmed')
    },
  ],
  ['a new peer joins', (membership: Members) => membership.become('a', 'b', 'c')],
  ['this node refutes a suspicion', (membership: Members) => membership.events.emit('refuted')],
  [
    'an isolation ends without a refutation',
    (membership: Members) => {
      membership.stand('isolated')
      membership.stand('confirmed')
    },
  ],
])('reclaims its addresses 300 ms after %s', async (_, cause) => {
  const { clock, membership, rejoin, reclaims } = setup()
  membership.become('a', 'b')
  rejoin.join()
  await clock.advanceAsync(5000)
  const since = clock.now()
  cause(membership)
  await clock.advanceAsync(5000)
  expect(reclaims).toEqual([since + 300])
})
