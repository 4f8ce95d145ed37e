import { FakeClock } from '@carillon/runtime/testing'
import { describe, expect, it } from 'vitest'
import type { TargetEndpoint } from '../accept/targets.ts'
import { type Buckets, bucketCount } from './buckets/bucket.ts'
import { portKeyOf } from './buckets/own-bucket-claims.ts'
import { type DsrPort, podIdOf } from './dsr-services.ts'
import { type PeerView, Routing } from './routing.ts'
import { type Mesh, meshOf } from './tunnels.ts'

const address = '192.0.2.100'
const allBuckets = (1n << BigInt(bucketCount)) - 1n
const key = portKeyOf(address, 'tcp', 80)
const mesh = meshOf(new Map(Object.entries({ a: '192.168.1.1', b: '192.168.1.2' })), 'a') as Mesh

/** Gives the port one Pod on each of the nodes. */
function assignPods(routing: Routing, peers: PeerView, nodes: readonly string[]): void {
  assign(
    routing,
    peers,
    nodes.map((node, i) => podOn(node, `10.244.${i}.5`)),
  )
}

const podOn = (node: string, address: string): TargetEndpoint => ({
  address,
  port: 80,
  node,
  far: node !== 'a',
})

function assign(
  routing: Routing,
  peers: PeerView,
  endpoints: readonly TargetEndpoint[],
  terminating: readonly TargetEndpoint[] = [],
): DsrPort {
  const port: DsrPort = {
    service: 'web',
    key,
    address,
    protocol: 'tcp',
    port: 80,
    seed: 7,
    hasLocalPod: true,
    endpoints,
    serving: new Set([...endpoints, ...terminating].map(podIdOf)),
  }
  const service = { key: 'web', isWanted: true, exception: undefined, ports: [port], announcers: new Map() }
  routing.assign({ mesh, services: [service], peers, takes: () => true, isFailed: undefined })
  return port
}

/** Node `a`, whose Service has just been scaled up from `a` to `a` and `b`. */
async function scaledUp(exchangesClaims: boolean) {
  const clock = new FakeClock()
  const routing = new Routing(clock)
  const claims = new Map<string, Buckets>()
  const peers: PeerView = {
    state: '',
    unconfirmed: [],
    takes: () => 'yes',
    podsOf: () => undefined,
    relays: name => exchangesClaims && name === 'b',
    claimsOf: () => claims,
    counts: () => true,
  }
  const assign = (...nodes: readonly string[]): void => assignPods(routing, peers, nodes)
  /** The buckets that `a` still claims without owning them, after some time without connections. */
  const keptAfter = async (ms: number) => {
    clock.advance(ms)
    await routing.claims.scan(
      async () => {},
      () => false,
      true,
    )
    assign('a', 'b')
    return routing.claims.keptOf(key)
  }
  assign('a')
  const all = routing.claims.of(key)
  const lost = await keptAfter(0)
  expect([0n, all, 'all']).not.toContain(lost)
  return { claims, lost: lost as Buckets, keptAfter, withdrawn: () => routing.claims.withdrawnOf(key) }
}

it('claims a lost bucket for as long as its new owner has the old table, and for six more seconds', async () => {
  const { claims, lost, keptAfter } = await scaledUp(true)
  expect(await keptAfter(60_000)).toBe(lost)
  claims.set('b', lost)
  expect(await keptAfter(10_000)).toBe(lost)
  expect(await keptAfter(5000)).toBe(lost)
  expect(await keptAfter(1000)).toBe(0n)
})

it('does not wait for the claims of a peer that does not relay', async () => {
  const { keptAfter } = await scaledUp(false)
  expect(await keptAfter(6000)).toBe(0n)
})

it('remembers a withdrawn claim for six seconds', async () => {
  const { lost, keptAfter, withdrawn } = await scaledUp(false)
  expect(withdrawn()).toBe(0n)
  await keptAfter(6000)
  await keptAfter(5000)
  expect(withdrawn()).toBe(lost)
  await keptAfter(1000)
  expect(withdrawn()).toBe(0n)
})

it('switches the bucket table once after a node failure, and keeps the detours until the next step', () => {
  const routing = new Routing(new FakeClock())
  const claims = new Map([['b', allBuckets]])
  const healthy: PeerView = {
    state: 'up',
    unconfirmed: [],
    takes: () => 'yes',
    podsOf: () => undefined,
    relays: () => true,
    claimsOf: () => claims,
    counts: () => true,
  }
  const proven = (): readonly string[] => []
  assignPods(routing, healthy, ['a', 'b'])
  const loaded = routing.rules(proven)
  expect(routing.switchTables(loaded, proven)).toBeUndefined()
  const before = loaded.get(address)
  expect(before?.detours[0]?.elements['first-hop'].size).toBe(1)

  assignPods(routing, { ...healthy, state: 'down', unconfirmed: ['b'], takes: () => 'no' }, ['a', 'b'])
  const vips = routing.switchTables(loaded, proven) ?? new Map()
  const switched = vips.get(address)
  expect(switched?.tables[0]?.elements()).toEqual([])
  expect(switched?.detours).toEqual(before?.detours)
  expect(routing.switchTables(vips, proven)).toBeUndefined()
  // Only its speaker may have failed, so the next step leads its buckets back to the node.
  expect(routing.rules(proven).get(address)?.detours[0]?.elements['first-hop'].size).toBe(1)
})

describe('in a rollout', () => {
  const [old, fresh] = [podOn('b', '10.244.1.5'), podOn('b', '10.244.1.6')]
  const peerWith = (role: 'yes' | 'lastResort', pods: string | undefined): PeerView => ({
    state: role,
    unconfirmed: [],
    takes: () => role,
    podsOf: () => pods,
    relays: () => true,
    claimsOf: () => undefined,
    counts: () => true,
  })

  it.each([
    ['the new Pod', podIdOf(fresh), [], true],
    ['a terminating Pod that still serves', podIdOf(old), [old], true],
    ['a deleted Pod', podIdOf(old), [], false],
    ['a deleted Pod and the new Pod', `${podIdOf(old)} ${podIdOf(fresh)}`, [], false],
    ['no Pod yet', '', [], false],
  ] as const)('a peer whose rules have %s', (_, pods, terminating, isUsed) => {
    for (const role of ['yes', 'lastResort'] as const) {
      const routing = new Routing(new FakeClock())
      const port = assign(routing, peerWith(role, pods), [fresh], terminating)
      expect(routing.hasTable(port), role).toBe(isUsed)
    }
  })

  it('a peer without a speaker, whose Pods are unknown, is used only while its Pods serve', () => {
    const routing = new Routing(new FakeClock())
    assign(routing, peerWith('yes', undefined), [old])
    const absent = peerWith('lastResort', undefined)
    expect(routing.hasTable(assign(routing, absent, [old]))).toBe(true)
    expect(routing.hasTable(assign(routing, absent, [fresh]))).toBe(false)
  })

  it('this node keeps its previous Pod only while that Pod serves', () => {
    const routing = new Routing(new FakeClock())
    const own = podOn('a', '10.244.0.5')
    const podsAfter = (endpoints: TargetEndpoint[], terminating: TargetEndpoint[]) => {
      assign(routing, peerWith('yes', podIdOf(old)), endpoints, terminating)
      routing.rules(() => [])
      return routing.loadedPods().get(key)
    }
    expect(podsAfter([own, old], [])).toBe(podIdOf(own))
    expect(podsAfter([old], [own])).toBe(podIdOf(own))
    expect(podsAfter([old], [])).toBeUndefined()
  })
})
