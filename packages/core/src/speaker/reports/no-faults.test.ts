import type { Advertisement, AnnouncementStatus, Announcer, AnnouncerEvents } from '@carillon/model'
import { parseResource, type Resource } from '@carillon/model'
import {
  FakeClock,
  MemoryNetwork,
  RecordingLogger,
  RecordingMetrics,
  seededRandom,
} from '@carillon/runtime/testing'
import { EventEmitter } from 'eventemitter3'
import { expect, it } from 'vitest'
import { MemorySource } from '../../source/memory.ts'
import { MemoryGossip } from '../../test-support/memory-gossip.ts'
import { Speaker } from '../speaker.ts'

/** Announces its advertisements after a short delay. */
class SlowAnnouncer implements Announcer {
  readonly name = 'voice'
  readonly speakers = 'one'
  readonly families = [4, 6] as const
  readonly events: EventEmitter<AnnouncerEvents> = new EventEmitter()
  readonly #clock: FakeClock
  #status = new Map<string, AnnouncementStatus>()

  constructor(clock: FakeClock) {
    this.#clock = clock
  }

  async start(): Promise<void> {}

  announce(desired: readonly Advertisement[]): void {
    const before = this.#status
    this.#status = new Map()
    for (const { address } of desired) {
      this.#status.set(address, before.get(address) ?? { address, state: 'failed', via: [] })
      if (!before.has(address)) this.#set({ address, state: 'failed', via: [] })
    }
    this.#clock.after(1500, () => {
      for (const { address, state } of this.#status.values())
        if (state === 'failed') this.#set({ address, state: 'announced', via: ['eth0'] })
    })
  }

  #set(status: AnnouncementStatus): void {
    this.#status.set(status.address, status)
    this.events.emit('announcement:changed', status)
  }

  status(): readonly AnnouncementStatus[] {
    return [...this.#status.values()]
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#status.clear()
  }
}

const metallb = 'metallb.io/v1beta1'
const names = ['a', 'b', 'c', 'd']
const manifests: readonly Resource[] = [
  {
    apiVersion: metallb,
    kind: 'IPAddressPool',
    metadata: { name: 'lan' },
    spec: { addresses: ['10.0.9.0/28'] },
  },
  { apiVersion: metallb, kind: 'L2Advertisement', metadata: { name: 'lan' }, spec: {} },
  ...names.map(name => ({ apiVersion: 'v1', kind: 'Node', metadata: { name } })),
  ...[1, 2, 3, 4, 5].flatMap(i => [
    {
      apiVersion: 'v1',
      kind: 'Service',
      metadata: { name: `web-${i}`, annotations: { 'metallb.io/loadBalancerIPs': `10.0.9.${i}` } },
      spec: {
        type: 'LoadBalancer',
        ports: [{ port: 80 }],
        externalTrafficPolicy: i > 3 ? 'Local' : 'Cluster',
      },
    },
    {
      apiVersion: 'discovery.k8s.io/v1',
      kind: 'EndpointSlice',
      metadata: { name: `web-${i}`, labels: { 'kubernetes.io/service-name': `web-${i}` } },
      addressType: 'IPv4',
      endpoints: ['a', 'b'].map(nodeName => ({
        addresses: ['10.1.0.1'],
        conditions: { ready: true },
        nodeName,
      })),
    },
  ]),
].flatMap(object => parseResource(object)?.resource ?? [])

it('a healthy cluster reports no fault and sends no fault message during an hour of restarts', async () => {
  const random = seededRandom(7)
  const clock = new FakeClock()
  const gossip = new MemoryGossip(clock)
  const speakers = new Map<string, Speaker>()
  const events: string[] = []
  let changes = 0
  const start = async (name: string): Promise<void> => {
    const speaker = new Speaker({
      node: name,
      source: new MemorySource(manifests),
      membership: gossip.join(name),
      announcers: [() => new SlowAnnouncer(clock)],
      clock,
      network: new MemoryNetwork({ clock, random }).host(name, '10.0.0.1'),
      log: new RecordingLogger(),
      metrics: new RecordingMetrics(),
      random,
      version: '0.0.0',
      standalone: true,
    })
    speaker.events.on('faults:changed', () => changes++)
    speaker.events.on('speaker:event', ({ type }) => events.push(type))
    speakers.set(name, speaker)
    const started = speaker.start()
    await clock.advanceAsync(1100)
    await started
  }
  for (const name of names) await start(name)
  let restarts = 0
  while (clock.now() < 3_600_000) {
    await clock.advanceAsync(5000 + random() * 60_000)
    const name = names[Math.floor(random() * names.length)] as string
    await speakers.get(name)?.[Symbol.asyncDispose]()
    gossip.remove(name)
    await clock.advanceAsync(100 + random() * 30_000)
    await start(name)
    restarts++
  }
  expect(restarts).toBeGreaterThan(50)
  expect(events.filter(type => type === 'started').length).toBe(names.length + restarts)
  expect(events.filter(type => type.startsWith('address') || type === 'faultResolved')).toEqual([])
  expect(changes).toBe(0)
  for (const speaker of speakers.values()) await speaker[Symbol.asyncDispose]()
})
