import type { SourceEvents } from '@carillon/core'
import { type EndpointSlice, emptySnapshot, type Node, type Service, type Snapshot } from '@carillon/model'
import { FakeClock, seededRandom } from '@carillon/runtime/testing'
import { forwardingSigns } from '@carillon/runtime/unstable'
import { EventEmitter } from 'eventemitter3'
import { describe, expect, it } from 'vitest'
import { ForwardingMonitor } from './forwarding-monitor.ts'

const names = ['a', 'b', 'c'] as const

/** A LoadBalancer Service with one Pod. */
function webOn(nodeName: string, { spec = {}, ready = true } = {}): Partial<Snapshot> {
  const metadata = { namespace: 'default', name: 'web', labels: { 'kubernetes.io/service-name': 'web' } }
  return {
    services: [{ metadata, spec: { type: 'LoadBalancer', externalTrafficPolicy: 'Cluster', ...spec } }],
    endpointSlices: [{ metadata, addressType: 'IPv4', endpoints: [{ nodeName, conditions: { ready } }] }],
  } as unknown as Partial<Snapshot>
}

/** Three nodes. A test changes their facts, and reads each failure that any of them has ever reported. */
async function cluster({ hasKubeProxy = true, booted = '', objects = webOn('b'), isAlone = false } = {}) {
  const clock = new FakeClock()
  const receivers = new Map<string, (message: Uint8Array) => void>()
  const history: string[] = []
  const factsOf = (name: string) => ({
    uid: name,
    reachesApi: true,
    isWatchFailing: false,
    isReady: true,
    isAlone,
    hasSuspectPeer: false,
    kubeProxy: hasKubeProxy,
  })
  const facts = { a: factsOf('a'), b: factsOf('b'), c: factsOf('c') }
  const all = Object.values(facts)
  const nodeOf = ([name, { isReady, uid }]: [string, { isReady: boolean; uid: string }]) =>
    ({
      metadata: { name, uid },
      status: { conditions: [{ type: 'Ready', status: isReady ? 'True' : 'Unknown' }] },
    }) as unknown as Node

  const monitors = new Map<string, ForwardingMonitor>()
  /** Replaces the speaker of a node. */
  async function start(node: keyof typeof facts): Promise<void> {
    const own = facts[node]
    monitors.get(node)?.[Symbol.dispose]()
    const monitor: ForwardingMonitor = new ForwardingMonitor({
      node,
      clock,
      random: seededRandom(1),
      source: {
        events: new EventEmitter<SourceEvents>(),
        current: () => ({ ...emptySnapshot, ...objects, nodes: Object.entries(facts).map(nodeOf) }),
        status: () => ({ synced: true, kinds: [], ...(own.isWatchFailing && { failingSince: 'some time' }) }),
        reopen: () => {},
      },
      probes: { apiServer: async () => own.reachesApi, kubeProxy: async () => own.kubeProxy },
      livePeers: () => (own.isAlone ? [] : [{ hasSign: own.hasSuspectPeer }]),
      arePeersSuspect: () => names.every(name => name === node || monitors.get(name)?.failure !== undefined),
      hostUptimeMs: node === booted ? 40_000 : 86_400_000,
      changed: () => history.push(`${node}: ${monitor.failure ?? 'forwards'}`),
    })
    monitors.set(node, monitor)
    await monitor.start({
      events: new EventEmitter(),
      alive: () => new Set(names),
      receive: handle => void receivers.set(node, handle),
      async send(to, message) {
        clock.after(1, () => receivers.get(to)?.(message))
        return true
      },
    })
  }
  for (const node of names) await start(node)
  const run = (seconds: number) => clock.run(1000 * seconds)
  await run(10)
  return { ...facts, monitors, all, history, run, start }
}

const booting = 'a: its Pod network does not work yet after the boot'
const lost = { reachesApi: false, isWatchFailing: true }

describe('a node yields', () => {
  it('if it alone loses the API server, until kube-proxy has had the time to reconnect', async () => {
    const { a, history, run } = await cluster()
    Object.assign(a, lost)
    await run(20)
    expect(history).toEqual(['a: it has lost the API server, which its peers still reach'])

    Object.assign(a, { reachesApi: true, isWatchFailing: false })
    await run(10)
    expect(history).toHaveLength(1)
    await run(15)
    expect(history.at(-1)).toBe('a: forwards')
  })

  it.each([
    ['isReady', 'b: its Node is not Ready'],
    ['kubeProxy', 'b: its kube-proxy has stopped answering on port 10256'],
  ] as const)('while %s is false', async (fact, failure) => {
    const { b, history, run } = await cluster()
    b[fact] = false
    await run(22)
    b[fact] = true
    await run(2)
    expect(history).toEqual([failure, 'b: forwards'])
  })

  it.each(['isReady', 'kubeProxy'] as const)(
    'at once if its speaker restarts while %s is false',
    async fact => {
      const { b, history, run, start } = await cluster()
      b[fact] = false
      await start('b')
      await run(0.01)
      expect(history).toHaveLength(1)
      await run(60)
      expect(history).toHaveLength(1)
    },
  )

  it('again at once when its peers return, until the minute after its boot has passed', async () => {
    const { a, monitors, history, run } = await cluster({ booted: 'a' })
    a.isAlone = true
    await run(20)
    expect(history).toEqual([booting, 'a: forwards'])

    a.isAlone = false
    monitors.get('a')?.planChanged()
    expect(history).toEqual([booting, 'a: forwards', booting])
    await run(29)
    expect(history).toHaveLength(3)
    await run(2)
    expect(history).toEqual([booting, 'a: forwards', booting, 'a: forwards'])
  })

  it.each([
    ['the minute has passed', 51, webOn('b')],
    ['no Service has needed the Pod network', 2, webOn('a')],
  ])('not again when its peers return, if %s meanwhile', async (_, seconds, meanwhile) => {
    const objects = webOn('b')
    const { a, monitors, history, run } = await cluster({ booted: 'a', objects })
    a.isAlone = true
    Object.assign(objects, meanwhile)
    await run(seconds)

    Object.assign(objects, webOn('b'))
    a.isAlone = false
    monitors.get('a')?.planChanged()
    await run(2)
    expect(history).toEqual([booting, 'a: forwards'])
  })

  it('again only once a peer that has returned with a sign has lost it', async () => {
    const { a, history, run } = await cluster({ booted: 'a' })
    a.isAlone = true
    await run(2)
    Object.assign(a, { isAlone: false, hasSuspectPeer: true })
    await run(5)
    expect(history).toEqual([booting, 'a: forwards'])

    a.hasSuspectPeer = false
    await run(1)
    expect(history).toEqual([booting, 'a: forwards', booting])
  })

  it('for a minute after a boot, if a Service has a Pod on another node', async () => {
    const { history, run } = await cluster({ booted: 'a' })
    // The cluster has already run for 10 s.
    await run(49)
    expect(history).toEqual(['a: its Pod network does not work yet after the boot'])
    await run(2)
    expect(history.at(-1)).toBe('a: forwards')
  })
})

describe('a Local Service', () => {
  const metadata = {
    namespace: 'default',
    name: 'ingress',
    labels: { 'kubernetes.io/service-name': 'ingress' },
  }
  const ingress = { metadata, spec: { externalTrafficPolicy: 'Local' } } as unknown as Service
  const web = { metadata, spec: { externalTrafficPolicy: 'Cluster' } } as unknown as Service
  const ready = (nodeName?: string) => ({ nodeName, conditions: {} })
  const terminating = { nodeName: 'b', conditions: { ready: false, serving: true, terminating: true } }
  const slicesWith = (...endpoints: object[]) =>
    [...(webOn('b').endpointSlices ?? []), { metadata, addressType: 'IPv4', endpoints }] as EndpointSlice[]

  it.each([
    ['waits', 'a ready Pod on another node', [ready('a'), ready('b')]],
    ['does not wait', 'its only Pod on the booted node', [ready('a')]],
    ['does not wait', 'only a terminating Pod on another node', [ready('a'), terminating]],
    ['does not wait', 'a ready endpoint on no node', [ready('a'), ready()]],
  ])('%s after a boot with %s', async (effect, _, endpoints) => {
    const objects = { ...webOn('b'), endpointSlices: slicesWith(ready('c')) }
    const monitor = (await cluster({ booted: 'a', objects })).monitors.get('a')
    expect(monitor?.failureOf(ingress)).toBe(forwardingSigns.booting)

    objects.endpointSlices = slicesWith(...endpoints)
    expect(monitor?.failureOf(ingress)).toBe(effect === 'waits' ? forwardingSigns.booting : undefined)
    expect(monitor?.failureOf(web)).toBe(forwardingSigns.booting)
  })

  it.each([
    ['apiServer', lost],
    ['notReady', { isReady: false }],
    ['kubeProxy', { kubeProxy: false }],
  ] as const)('with its only Pod on a booted node has the sign %s', async (sign, change) => {
    const objects = { ...webOn('b'), endpointSlices: slicesWith(ready('a')) }
    const { a, monitors, run } = await cluster({ booted: 'a', objects })
    Object.assign(a, change)
    await run(22)
    expect(monitors.get('a')?.failureOf(ingress)).toBe(forwardingSigns[sign])
  })
})

describe('no node yields', () => {
  it('after a boot if it is the first node of its cluster, even when a peer joins', async () => {
    const { a, monitors, history, run } = await cluster({ booted: 'a', isAlone: true })
    a.isAlone = false
    monitors.get('a')?.planChanged()
    await run(2)
    expect(history).toEqual([])
  })

  it.each([
    ['there is no Service', {}],
    ['the only Pod is on the booted node', webOn('a')],
    ['the remote Pod is not ready', webOn('b', { ready: false })],
    ['the Service is Local', webOn('b', { spec: { externalTrafficPolicy: 'Local' } })],
    ['the Service is no LoadBalancer', webOn('b', { spec: { type: 'ClusterIP' } })],
  ])('after a boot if %s', async (_, objects) => {
    const { history } = await cluster({ booted: 'a', objects })
    expect(history).toEqual([])
  })

  it('if the API server fails and returns for all nodes, and they notice that 25 s apart', async () => {
    const { all, history, run } = await cluster()
    const inTurn = async (change: object, seconds: number) => {
      for (const facts of all) {
        Object.assign(facts, change)
        await run(seconds)
      }
    }
    await inTurn({ reachesApi: false }, 0)
    await inTurn({ isWatchFailing: true }, 25)
    // No kubelet has renewed its Lease meanwhile.
    await inTurn({ isReady: false }, 0)
    await inTurn({ reachesApi: true }, 0)
    await inTurn({ isWatchFailing: false }, 25)
    await inTurn({ isReady: true }, 5)
    expect(history).toEqual([])
  })

  it.each(['isReady', 'kubeProxy'] as const)(
    'in a rolling restart that makes %s false for 12 s',
    async fact => {
      const { all, history, run } = await cluster()
      for (const facts of all) {
        facts[fact] = false
        await run(12)
        facts[fact] = true
      }
      await run(20)
      expect(history).toEqual([])
    },
  )

  it('without kube-proxy, also if only one node has it', async () => {
    const { a, history, run } = await cluster({ hasKubeProxy: false })
    a.kubeProxy = true
    await run(60)
    expect(history).toEqual([])
  })

  it('if a node without kube-proxy replaces a node of the same name', async () => {
    const { b, history, run, start } = await cluster()
    Object.assign(b, { kubeProxy: false, uid: 'new' })
    await start('b')
    await run(60)
    expect(history).toEqual([])
  })

  it('if kube-proxy is removed from the cluster', async () => {
    const { all, history, run } = await cluster()
    for (const facts of all) facts.kubeProxy = false
    await run(60)
    expect(history).toEqual([])
  })
})

it.each([
  ['kubeProxy', 'isReady'],
  ['isReady', 'kubeProxy'],
] as const)('a restart does not remember a lost %s while all peers have lost %s', async (own, theirs) => {
  const { a, b, c, monitors, run, start } = await cluster()
  for (const peer of [b, c]) peer[theirs] = false
  await run(25)
  a[own] = false
  await start('a')
  await run(2)
  expect([...monitors.values()].map(({ failure }) => failure !== undefined)).toEqual([false, true, true])
})
