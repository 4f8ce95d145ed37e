import type { Speaker } from '@carillon/core'
import type { Snapshot } from '@carillon/model'
import type { Link } from '@carillon/runtime'
import { FakeClock, RecordingLogger, RecordingMetrics, settle } from '@carillon/runtime/testing'
import type { TunnelPeer } from '@carillon/sockets'
import { EventEmitter } from 'eventemitter3'
import { beforeEach, describe, expect, it } from 'vitest'
import { KernelReconciler } from '../reconciler/kernel-reconciler.ts'
import { nodes, planned, served } from '../test-support/planned.ts'
import { Egress } from './egress.ts'
import { egressPods } from './egress-pods.ts'
import { closedTunnel, egressPresenceCheck, listEgressTable, noEgressRules } from './egress-rules.ts'
import { egressStatus } from './egress-status.ts'

const service = (
  name: string,
  pods: Readonly<Record<string, string>>,
  pool = 'lan',
  asks = true,
): readonly object[] => served(name, pods, { pool, ...(asks && { 'carillon.io/egress': 'true' }) })

describe('egressPods', () => {
  it('lists the Pods in the EndpointSlices, with their egress IP and its holder', () => {
    const { snapshot, plan: first } = planned(service('mail', { '10.244.0.5': 'a', '10.244.1.5': 'b' }))
    const { pods } = egressPods(snapshot, first)
    const owner = first.services.get('default/mail')?.owner
    expect(pods).toEqual([
      { address: '10.244.0.5', service: 'default/mail', source: '192.168.1.240', node: 'a', owner },
      { address: '10.244.1.5', service: 'default/mail', source: '192.168.1.240', node: 'b', owner },
    ])
    const lost = planned(service('mail', { '10.244.0.5': 'a' }), [])
    expect(egressPods(lost.snapshot, lost.plan).pods).toEqual([
      { address: '10.244.0.5', service: 'default/mail', source: '192.168.1.240', node: 'a' },
    ])
  })

  it('excludes hostNetwork Pods', () => {
    const { snapshot, plan: first } = planned(service('mail', { '10.244.0.5': 'a', '192.168.1.2': 'b' }))
    const found = egressPods(snapshot, first)
    expect(found.pods.map(({ address }) => address)).toEqual(['10.244.0.5'])
    expect(egressStatus(snapshot, found)[0]?.because).toContain('Pods with hostNetwork')
  })

  it('excludes Services that use BGP, lack the annotation, or share Pods with an earlier Service', () => {
    const objects = [
      ...service('routed', { '10.244.0.7': 'a' }, 'routed'),
      ...service('quiet', { '10.244.0.8': 'a' }, 'lan', false),
      ...service('mail', { '10.244.0.5': 'a' }),
      ...service('news', { '10.244.0.5': 'a', '10.244.0.6': 'a' }),
    ]
    const { snapshot, plan: all } = planned(objects)
    const found = egressPods(snapshot, all)
    expect(found.pods.map(({ address, service: of }) => [address, of])).toEqual([
      ['10.244.0.5', 'default/mail'],
      ['10.244.0.6', 'default/news'],
    ])
    const because = Object.fromEntries(egressStatus(snapshot, found).map(one => [one.service, one.because]))
    expect(because).toEqual({
      'default/routed': expect.stringContaining('replies could reach any node'),
      'default/mail': undefined,
      'default/news': expect.stringContaining('belong to another Service'),
    })
    expect(egressStatus(snapshot, undefined)[0]?.because).toContain('start all speakers with --egress')
  })
})

describe('Egress', () => {
  let clock: FakeClock
  let loaded: string[]
  let peers: readonly TunnelPeer[]
  let closed: number
  let isClosed: boolean
  let refusal: Error | undefined
  let metrics: RecordingMetrics
  let log: RecordingLogger
  /** nft's output for the counters of local Pods. */
  let printed: string

  beforeEach(() => {
    clock = new FakeClock()
    loaded = []
    peers = []
    printed = ''
    closed = 0
    isClosed = false
    refusal = undefined
    metrics = new RecordingMetrics()
    log = new RecordingLogger()
  })

  const start = (node: string, snapshot: () => Snapshot, keeper?: KernelReconciler): Egress =>
    new Egress({
      ...(keeper && { keeper }),
      node,
      snapshot,
      clock,
      log,
      metrics,
      except: ['172.16.0.0/12'],
      mtuOf: async () => 1500,
      openTunnel: async ({ mtu }) => {
        expect([mtu, isClosed]).toEqual([1450, true])
        return {
          set: async given => {
            peers = given
          },
          [Symbol.asyncDispose]: async () => {
            closed += 1
          },
        }
      },
      load: async rules => {
        if (rules === listEgressTable) return printed
        if (rules === egressPresenceCheck) {
          if (loaded.length === 0) throw new Error('No such file or directory')
          return ''
        }
        if (rules === closedTunnel) isClosed = true
        if (refusal) throw refusal
        if (rules !== closedTunnel) loaded.push(rules)
        return ''
      },
    })

  const ebpf = { name: 'bpfin.cali' } as Link
  const speakerWith = (links: readonly Link[]) =>
    ({ events: new EventEmitter(), links }) as unknown as Speaker

  it('writes no rules with an eBPF data plane, and removes those of an earlier process', async () => {
    const { snapshot, plan } = planned(service('mail', { '10.244.0.5': 'a' }))
    using egress = start('a', () => snapshot)
    egress.follow(speakerWith([ebpf]))
    egress.planned(plan)
    await clock.advanceAsync(60_000)
    expect([loaded, closed]).toEqual([[noEgressRules], 1])
  })

  it('removes its rules when an eBPF data plane appears, and restores them when it is gone', async () => {
    const { snapshot, plan } = planned(service('mail', { '10.244.0.5': 'a' }))
    const pods = () => metrics.value('carillon_egress_pods', { service: 'default/mail', ip: '192.168.1.240' })
    const links: Link[] = []
    using egress = start('a', () => snapshot)
    egress.follow(speakerWith(links))
    egress.planned(plan)
    await settle()
    const [rules] = loaded

    links.push(ebpf)
    await clock.advanceAsync(20_000)
    expect([loaded, closed, pods()]).toEqual([[rules, noEgressRules], 1, undefined])

    links.pop()
    await clock.advanceAsync(20_000)
    expect([loaded, pods()]).toEqual([[rules, noEgressRules, rules], 1])
  })

  it('routes to the holder of the egress IP, and reloads the rules before they expire', async () => {
    const { snapshot, plan: first } = planned(
      service('mail', { '10.244.0.5': 'a', '10.244.1.5': 'b', '10.244.2.5': 'c' }),
    )
    const owner = first.services.get('default/mail')?.owner as string
    const node = nodes.find(name => name !== owner) as string
    using egress = start(node, () => snapshot)
    egress.planned(first)
    await settle()
    expect(loaded).toHaveLength(1)
    const mark = nodes.indexOf(owner) + 1
    expect(loaded[0]).toMatch(new RegExp(`set owner${mark}-4 .*10\\.244\\.${nodes.indexOf(node)}\\.5 `))
    // The other mark bits belong to CNI plugins.
    expect(loaded[0]).toContain(`@owner${mark}-4 meta mark set meta mark & 0xfffff000 | 0x${mark}`)
    expect(loaded[0]).toMatch(
      /set inside4 .*172\.16\.0\.0\/12.*10\.244\.0\.0\/24.*192\.168\.1\.1.*10\.96\.0\.9/,
    )
    expect(peers).toEqual([
      { name: owner, address: `192.168.1.${nodes.indexOf(owner) + 1}`, mark: nodes.indexOf(owner) + 1 },
    ])
    expect(metrics.value('carillon_egress_pods', { service: 'default/mail', ip: '192.168.1.240' })).toBe(1)
    await clock.advanceAsync(20_000)
    expect(loaded).toEqual([loaded[0], loaded[0]])
    expect(loaded[0]).toMatch(/set end4 .*192\.168\.1\.1, 192\.168\.1\.2, 192\.168\.1\.3/)
    expect(closed).toBe(0)

    egress.planned(planned([]).plan)
    await settle()
    expect([loaded.at(-1), closed]).toEqual([noEgressRules, 1])
  })

  it('exempts API servers from SNAT, even if they are not Nodes', async () => {
    const api = service('kubernetes', { '172.31.0.9': 'a' }, 'lan', false)
    const { snapshot, plan: first } = planned([...api, ...service('mail', { '10.244.0.5': 'a' })])
    using egress = start('a', () => snapshot)
    egress.planned(first)
    await settle()
    expect(loaded[0]).toMatch(/set inside4 .*172\.31\.0\.9/)
  })

  it('reports a Pod whose packets bypass the rules', async () => {
    const { snapshot, plan: first } = planned(service('mail', { '10.244.0.5': 'a', '10.244.0.6': 'a' }))
    using egress = start('a', () => snapshot)
    egress.planned(first)
    const because = (): string | undefined => egressStatus(snapshot, egress.status())[0]?.because
    printed =
      'elements = { 10.244.0.5 counter packets 0 bytes 0 timeout 1m expires 58s, 10.244.0.6 counter packets 3 bytes 9 timeout 1m }'
    await clock.advanceAsync(60_000)
    expect(because()).toBeUndefined()
    await clock.advanceAsync(60_000)
    expect(because()).toContain('no packet of 10.244.0.5 has reached')
    printed = printed.replace('packets 0', 'packets 1')
    await clock.advanceAsync(20_000)
    expect(because()).toBeUndefined()
  })

  it('drops connections while no node holds the egress IP', async () => {
    const { snapshot } = planned(service('mail', { '10.244.0.5': 'a' }))
    using egress = start('a', () => snapshot)
    egress.planned(planned(service('mail', { '10.244.0.5': 'a' }), []).plan)
    await settle()
    expect(loaded[0]).toMatch(/set lost4 .*10\.244\.0\.5/)
    expect(egressStatus(snapshot, egress.status())[0]?.because).toContain('no node holds the egress IP')
  })

  it('reports a failed load in the status, and retries', async () => {
    const { snapshot, plan: first } = planned(service('mail', { '10.244.0.5': 'a' }))
    using egress = start('a', () => snapshot)
    refusal = new Error('no nftables here')
    egress.planned(first)
    await settle()
    expect(egressStatus(snapshot, egress.status())[0]?.because).toContain('no nftables here')
    expect(log.lines.filter(({ level }) => level === 'error')).toHaveLength(1)
    refusal = undefined
    await clock.advanceAsync(2000)
    expect(loaded).toHaveLength(1)
    expect(egress.status().error).toBeUndefined()
  })

  /** Reports dropped kernel events to the latest `createKeeper`. */
  let overflowed: (() => void) | undefined
  const createKeeper = (): KernelReconciler =>
    new KernelReconciler({
      clock,
      watch: (_, onOverflow) => {
        overflowed = onOverflow
        return { [Symbol.asyncDispose]: async () => {} }
      },
    })

  it('restores rules whose removal event was dropped, and leaves intact rules alone', async () => {
    await using keeper = createKeeper()
    const { snapshot, plan: first } = planned(service('mail', { '10.244.0.5': 'a' }))
    using egress = start('a', () => snapshot, keeper)
    egress.planned(first)
    await settle()
    overflowed?.()
    await clock.advanceAsync(1000)
    expect([loaded.length, keeper.losses()]).toEqual([1, []])

    const removed = loaded.splice(0)
    overflowed?.()
    await clock.advanceAsync(100)
    expect(loaded).toEqual(removed)
    expect(keeper.losses()).toMatchObject([{ what: 'the rules and routes for egress', times: 1 }])
  })

  it('restores removed rules during the cooldown after a slow update', async () => {
    await using keeper = createKeeper()
    const { snapshot, plan } = planned(service('mail', { '10.244.0.5': 'a' }))
    let delayMs = 0
    const slowSnapshot = (): Snapshot => {
      if (delayMs > 0) clock.advance(delayMs)
      delayMs = 0
      return snapshot
    }
    using egress = start('a', slowSnapshot, keeper)
    egress.planned(plan)
    delayMs = 1000
    await settle()

    const removed = loaded.splice(0)
    expect(removed).toHaveLength(1)
    overflowed?.()
    await clock.advanceAsync(100)
    expect(loaded).toEqual(removed)
  })

  it('loads the rules of a new Pod one second after a slow load', async () => {
    let current = planned(service('mail', { '10.244.0.5': 'a' }))
    let delayMs = 0
    const slowSnapshot = (): Snapshot => {
      if (delayMs > 0) clock.advance(delayMs)
      delayMs = 0
      return current.snapshot
    }
    using egress = start('a', slowSnapshot)
    egress.planned(current.plan)
    delayMs = 8000
    await settle()

    current = planned(service('mail', { '10.244.0.5': 'a', '10.244.0.6': 'a' }))
    egress.planned(current.plan)
    await clock.advanceAsync(999)
    expect(loaded).toHaveLength(1)
    await clock.advanceAsync(1)
    expect(loaded[1]).toContain('10.244.0.6')
  })

  it('removes stale rules and the tunnel if no Service uses egress', async () => {
    const { snapshot, plan: first } = planned(service('mail', { '10.244.0.5': 'a' }, 'lan', false))
    using egress = start('a', () => snapshot)
    egress.planned(first)
    await settle()
    egress.planned(first)
    await clock.advanceAsync(60_000)
    expect([loaded, closed]).toEqual([[noEgressRules], 1])
  })
})
