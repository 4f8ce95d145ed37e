import { FakeClock } from '@carillon/runtime/testing'
import { drive } from '@carillon/runtime/unstable'
import { describe, expect, it } from 'vitest'
import { announcePolicyOf } from './policy.ts'
import { initialState, type NodeState, type PeerSummary } from './state.ts'
import { type NodeEvent, type NodeOutput, nodeStep } from './step.ts'

/** Creates a node whose peers are established, unless `peers` says otherwise. */
function node(
  { holdDownMs = 0, hasKubeProxy = false, takeoverMs = 200 } = {},
  peers: Partial<PeerSummary> = { hasEstablishedPeers: true },
) {
  const clock = new FakeClock()
  const outputs: string[] = []
  const settings = { holdDownMs, hasKubeProxy, whenIsolated: 'announce' } as const
  const machine = drive<NodeState, NodeEvent, NodeOutput>({
    initial: initialState,
    step: (...args) => nodeStep(settings, ...args),
    clock,
    output: output => outputs.push(output),
  })
  let seen: PeerSummary = initialState.peers
  const observe = (change: Partial<PeerSummary>): void => {
    seen = { ...seen, ...change }
    machine.handle({ type: 'observed', peers: seen, takeoverMs })
  }
  const send = (...types: readonly Exclude<NodeEvent['type'], 'observed'>[]): void => {
    for (const type of types) machine.handle({ type })
  }
  observe(peers)
  return {
    observe,
    send,
    outputs,
    run: (ms: number) => clock.advance(ms),
    /** The state name, followed by the active flags of the announce policy. */
    summary: (): string => {
      const { lowestPriority, probesFirst } = announcePolicyOf(machine.state, settings)
      const flags = { last: lowestPriority, probes: probesFirst }
      return [machine.state.name, ...Object.entries(flags).flatMap(([word, is]) => (is ? word : []))].join(
        ' ',
      )
    },
  }
}

/** Creates a node that has long been a member. */
function member(settings = {}) {
  const first = node(settings)
  first.send('joined', 'prepared')
  first.run(60_000)
  expect(first.summary()).toBe('connected')
  first.outputs.length = 0
  return first
}

const isolated = { membership: 'isolated', hasEstablishedPeers: false } as const
const connected = { membership: 'confirmed', hasEstablishedPeers: true } as const

it('in a pair, a refutation does not count, because both nodes declared each other dead', () => {
  const of = (isPair: boolean): string => {
    const { observe, send, summary } = member()
    observe({ ...isolated, isPair })
    expect(summary()).toBe('isolated probes')
    observe({ hasEstablishedPeers: true })
    send('refuted')
    observe(connected)
    return summary()
  }
  expect(of(true)).toBe('rejoining probes')
  expect(of(false)).toBe('rejoining last probes')
})

describe('a starting node', () => {
  it('has the lowest priority until it has caught up with established peers', () => {
    const { summary, send, run, outputs } = node()
    expect(summary()).toBe('starting last')
    send('joined')
    expect(summary()).toBe('rejoining last probes')
    expect(outputs).toEqual(['prepare'])
    send('prepared')
    run(99)
    expect(summary()).toBe('rejoining last probes')
    run(1)
    expect(summary()).toBe('connected')
  })

  it('waits at most three seconds for an unconfirmed peer', () => {
    const first = node({}, { hasEstablishedPeers: true, hasUnconfirmedPeers: true })
    first.send('joined', 'prepared')
    first.run(2999)
    expect(first.summary()).toBe('rejoining last probes')
    first.run(1)
    expect(first.summary()).toBe('connected')
    const second = node({}, { hasEstablishedPeers: true, hasUnconfirmedPeers: true })
    second.send('joined', 'prepared')
    second.run(1000)
    second.observe({ hasUnconfirmedPeers: false })
    expect(second.summary()).toBe('connected')
  })

  it.each([
    ['are starting too', { hasPeersInHoldDown: true }],
    ['are MetalLB speakers', { hasEstablishedPeers: true, hasMetalLbPeers: true }],
  ])('becomes a member immediately if all peers %s', (_, peers) => {
    const { summary, send } = node({ holdDownMs: 60_000 }, peers)
    send('joined')
    expect(summary()).toBe('connected')
  })

  it('probes before announcing while alone only if it has gossip seeds', () => {
    const sole = node({}, {})
    sole.send('joined')
    expect(sole.summary()).toBe('connected')
    const seeking = node({}, { isSeeking: true })
    seeking.send('joined')
    expect(seeking.summary()).toBe('isolated probes')
    seeking.run(60_000)
    seeking.observe({ isSeeking: false, hasEstablishedPeers: true })
    expect(seeking.summary()).toBe('rejoining last probes')
  })

  it('stays a member without hold-down when a second node joins it', () => {
    const { summary, send, observe } = node({ holdDownMs: 60_000 }, {})
    send('joined')
    observe({ hasPeersInHoldDown: true })
    expect(summary()).toBe('connected')
  })
})

describe('an isolated node', () => {
  it('keeps its normal priority while catching up if no peer declared it dead', () => {
    const { summary, observe, send, run, outputs } = member()
    observe(isolated)
    expect(summary()).toBe('isolated probes')
    observe(connected)
    expect(summary()).toBe('rejoining probes')
    expect(outputs).toEqual(['prepare', 'refresh'])
    run(100)
    send('prepared')
    expect(summary()).toBe('rejoining probes')
    send('refreshed')
    expect(summary()).toBe('connected')
    run(1000)
    send('refuted')
    expect(summary()).toBe('connected')
  })

  it.each(['before', 'after'])(
    'has the lowest priority if it refutes its death %s it regains contact',
    when => {
      const { summary, observe, send, run } = member()
      observe(isolated)
      run(5000)
      if (when === 'before') send('refuted')
      else observe(connected)
      run(50)
      if (when === 'before') observe(connected)
      else send('refuted')
      expect(summary()).toBe('rejoining last probes')
      send('prepared', 'refreshed')
      run(100)
      expect(summary()).toBe('connected')
      send('refuted')
      expect(summary()).toBe('connected')
    },
  )

  it('does not finish catching up until it regains contact', () => {
    const { summary, observe, send, run } = member()
    observe(isolated)
    send('refuted', 'prepared', 'refreshed')
    run(60_000)
    expect(summary()).toBe('isolated probes')
    observe(connected)
    expect(summary()).toBe('rejoining last probes')
    send('prepared', 'refreshed')
    run(100)
    expect(summary()).toBe('connected')
  })

  it('probes before announcing again if it is isolated again', () => {
    const { summary, observe, send, run } = member()
    observe(isolated)
    observe(connected)
    observe(isolated)
    send('prepared', 'refreshed')
    run(1000)
    expect(summary()).toBe('isolated probes')
  })

  it('keeps probing while peers that rejoined with it are in hold-down', () => {
    const { summary, observe, send, run } = member()
    observe(isolated)
    send('refuted')
    observe({ ...connected, hasPeersInHoldDown: true })
    send('prepared', 'refreshed')
    run(100)
    expect(summary()).toBe('rejoining probes')
    run(100)
    expect(summary()).toBe('connected')
  })
})

describe('a node after a link failure', () => {
  it('probes until it reaches a peer, and then catches up', () => {
    const { summary, observe, send, run } = member()
    observe({ canAnswer: false })
    observe(isolated)
    run(15_000)
    observe({ canAnswer: true })
    expect(summary()).toBe('isolated probes')
    observe(connected)
    expect(summary()).toBe('rejoining last probes')
    send('prepared', 'refreshed')
    run(100)
    expect(summary()).toBe('connected')
  })

  it.each([
    [200, 200],
    [30, 30],
  ])('stays a member if the failure lasted less than %i ms', (ms, takeoverMs) => {
    const { summary, observe, run } = member({ takeoverMs })
    observe({ canAnswer: false })
    run(ms - 1)
    observe({ canAnswer: true })
    expect(summary()).toBe('connected')
    observe({ canAnswer: false })
    run(ms)
    observe({ canAnswer: true })
    expect(summary()).toBe('rejoining last probes')
  })
})

describe('the hold-down', () => {
  const settings = { holdDownMs: 10_000 }

  it('starts after catching up, for both a new node and a node declared dead', () => {
    const { summary, observe, send, run } = node(settings)
    send('joined', 'prepared')
    run(100)
    for (let i = 0; i < 2; i++) {
      expect(summary()).toBe('holdDown last')
      run(9999)
      expect(summary()).toBe('holdDown last')
      run(1)
      expect(summary()).toBe('connected')
      observe(isolated)
      send('refuted')
      observe(connected)
      send('prepared', 'refreshed')
      run(100)
    }
  })

  it('restarts after a short isolation, and is dropped if no established peer is left', () => {
    const { summary, observe, send, run } = node(settings)
    send('joined', 'prepared')
    run(5000)
    observe(isolated)
    observe(connected)
    send('prepared', 'refreshed')
    run(100)
    expect(summary()).toBe('holdDown last')
    observe(isolated)
    observe({ ...connected, hasEstablishedPeers: false, hasPeersInHoldDown: true })
    send('prepared', 'refreshed')
    run(100)
    expect(summary()).toBe('connected')
  })
})

describe('with kube-proxy', () => {
  const settings = { hasKubeProxy: true }

  it.each([
    ['is isolated', isolated, { ...connected, canAnswer: true }],
    ['cannot answer', { canAnswer: false }, { canAnswer: true }],
  ])('a node that %s stays in hold-down for as long as the outage lasted', (_, away, back) => {
    const { summary, observe, send, run } = member(settings)
    for (const [awayMs, heldMs] of [
      [5000, 7100],
      [300_000, 60_000],
    ] as const) {
      observe(away)
      run(awayMs)
      send('refuted')
      observe(back)
      send('prepared', 'refreshed')
      run(100)
      expect(summary()).toBe('holdDown last')
      run(heldMs - 1)
      expect(summary()).toBe('holdDown last')
      run(1)
      expect(summary()).toBe('connected')
    }
  })

  it.each([
    ['was unreachable', false, 'holdDown last'],
    ['was reachable', true, 'connected'],
  ])('in a pair, the hold-down depends on whether the API server %s', (_, answers, then) => {
    const { summary, observe, send, run, outputs } = member(settings)
    observe({ ...isolated, isPair: true })
    expect(outputs).toEqual(['probeSource'])
    if (answers) send('sourceReachable')
    run(3000)
    observe(connected)
    send('refuted', 'prepared', 'refreshed')
    run(100)
    expect(summary()).toBe(then)
  })

  it('a node of a pair is held down even if it refutes its death before it sees the peer', () => {
    const { summary, observe, send, run } = member(settings)
    observe(isolated)
    run(3000)
    send('refuted')
    observe({ membership: 'confirmed', hasUnconfirmedPeers: true, isPair: true })
    observe({ ...connected, hasUnconfirmedPeers: false })
    send('prepared', 'refreshed')
    run(100)
    expect(summary()).toBe('holdDown last')
  })

  it('a node whose only peer restarted is not held down, even if the API server was unreachable', () => {
    const { summary, observe, send, run } = member(settings)
    observe(isolated)
    run(30_000)
    observe({ membership: 'confirmed', hasPeersInHoldDown: true, isPair: true })
    send('prepared', 'refreshed')
    run(200)
    expect(summary()).toBe('connected')
  })

  it('a starting speaker is not held down, because kube-proxy kept running', () => {
    const { summary, send, run } = node(settings)
    send('joined', 'prepared')
    run(100)
    expect(summary()).toBe('connected')
  })

  it('a node with MetalLB peers is not held down, because they elect it immediately', () => {
    const { summary, observe, send, run } = member(settings)
    observe(isolated)
    send('refuted')
    observe({ ...connected, hasMetalLbPeers: true })
    send('prepared', 'refreshed')
    run(100)
    expect(summary()).toBe('connected')
  })
})

it.each([
  [true, 'rejoining last probes'],
  [false, 'connected'],
])('a paused node rejoins only if it was declared dead (%s)', (wasDeclaredDead, then) => {
  const { summary, observe, send } = member()
  observe({ membership: 'paused' })
  expect(summary()).toBe('paused')
  if (wasDeclaredDead) send('refuted')
  observe(connected)
  expect(summary()).toBe(then)
})
