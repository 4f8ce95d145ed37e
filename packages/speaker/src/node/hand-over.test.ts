import { bgp } from '@carillon/bgp'
import { decodeMessage, encodeMessage, Framer, type Message } from '@carillon/bgp/wire'
import { announcerContext, MemorySource, Speaker, type SpeakerOptions } from '@carillon/core'
import { LocalDelivery } from '@carillon/host/accept'
import type { AnnouncerFactory, ServiceHealthEvents } from '@carillon/model'
import { EventEmitter } from '@carillon/runtime'
import { FakeClock, MemoryNetwork, seededRandom } from '@carillon/runtime/testing'
import { describe, expect, it } from 'vitest'
import { createSpeaker, bgp as embeddedBgp } from '../index.ts'
import { drainRoutes, handOver } from './hand-over.ts'

const vip = '192.0.2.1'
const dialect = { fourOctetAs: true, extendedMessage: false }
const excluded = { 'node.kubernetes.io/exclude-from-external-load-balancers': '' }

interface Setup {
  /** The AS of each router, and whether it has graceful restart. This node is in AS 1. */
  readonly routers?: Readonly<Record<string, { readonly as: number; readonly restarts?: boolean }>>
  readonly accepts?: boolean
  readonly options?: Partial<SpeakerOptions>
}

/** An UPDATE or NOTIFICATION in a few words. */
function inWords(message: Message): string | undefined {
  if (message.type === 'notification') return 'cease'
  if (message.type !== 'update') return undefined
  if (message.withdrawn.length > 0) return 'withdrawn'
  if (message.announced.length === 0) return undefined
  const { asPath = [], localPref, communities = [] } = message.attributes
  return [
    `path [${asPath.flatMap(({ as }) => as)}]`,
    ...(localPref === undefined ? [] : [`localPref ${localPref}`]),
    ...communities.map(community => `${community >>> 16}:${community & 0xffff}`),
  ].join(' ')
}

/** One node with routers. `during` returns what the routers and the node's kernel saw, with times in seconds. */
class Site {
  readonly clock = new FakeClock()
  readonly network = new MemoryNetwork({ clock: this.clock, random: seededRandom(1) })
  readonly host = this.network.host('a', '10.0.0.1')
  readonly source = new MemorySource([])
  readonly health = {
    events: new EventEmitter<ServiceHealthEvents>(),
    failureOf: () => undefined,
    isDrained: false,
  }
  readonly #routers: NonNullable<Setup['routers']>
  #seen: string[] = []
  #from = 0
  /** Milliseconds that the kernel takes to accept an address. */
  acceptMs = 0
  speaker!: Speaker

  constructor({ routers = { tor: { as: 2 } } }: Setup) {
    this.#routers = routers
    const addresses = [{ address: '10.0.0.1', prefixLength: 24, scope: 'global', usable: true }] as const
    this.host.setLink({ name: 'eth0', addresses })
  }

  static async start(setup: Setup = {}): Promise<Site> {
    const site = new Site(setup)
    await site.listen()
    site.create(setup)
    await site.during(() => site.speaker.start())
    return site
  }

  see(text: string): void {
    this.#seen.push(`${((this.clock.now() - this.#from) / 1000).toFixed(1)} ${text}`)
  }

  async during(action: () => unknown, ms = 5000): Promise<readonly string[]> {
    this.#seen = []
    this.#from = this.clock.now()
    const done = action()
    await this.clock.advanceAsync(ms)
    await done
    return this.#seen.toSorted()
  }

  async listen(): Promise<void> {
    for (const [i, [name, { as }]] of Object.entries(this.#routers).entries()) {
      const address = `10.0.0.${10 + i}`
      const listener = await this.network.host(name, address).listen({ address, port: 179 })
      listener.accept(stream => {
        const framer = new Framer(true)
        stream.on('error', () => {})
        stream.on('end', () => stream.end())
        stream.on('data', (chunk: Uint8Array) => {
          framer.push(new Uint8Array(chunk))
          for (let bytes = framer.next(); bytes; bytes = framer.next()) {
            const words = inWords(decodeMessage(bytes, dialect).message)
            if (words) this.see(`${name}: ${words}`)
          }
        })
        const capabilities = [
          { name: 'fourOctetAs', as },
          { name: 'gracefulRestart', restarting: false, notification: false, restartTime: 60, families: [] },
        ] as const
        const open = { type: 'open', version: 4, as, holdTime: 0, routerId: address, capabilities } as const
        for (const message of [open, { type: 'keepalive' } as const])
          stream.write(encodeMessage(message, dialect))
      })
    }
  }

  /** Sets the labels of the node, and one BGPAdvertisement for each prepend count. */
  configure(labels: object = {}, prepends: readonly string[] = ['0']): void {
    const metallb = (kind: string, metadata: object, spec: object): object => ({
      apiVersion: kind === 'BGPPeer' ? 'metallb.io/v1beta2' : 'metallb.io/v1beta1',
      kind,
      metadata,
      spec,
    })
    const objects = [
      metallb('IPAddressPool', { name: 'pool' }, { addresses: [`${vip}/32`] }),
      ...prepends.map((count, i) =>
        metallb(
          'BGPAdvertisement',
          { name: `ad-${i}`, annotations: { 'carillon.io/bgp-as-path-prepend': count } },
          {},
        ),
      ),
      ...Object.entries(this.#routers).map(([name, { as, restarts = false }], i) =>
        metallb(
          'BGPPeer',
          { name },
          { myASN: 1, peerASN: as, peerAddress: `10.0.0.${10 + i}`, enableGracefulRestart: restarts },
        ),
      ),
      { apiVersion: 'v1', kind: 'Node', metadata: { name: 'a', labels } },
      { apiVersion: 'v1', kind: 'Service', metadata: { name: 'web' }, spec: { type: 'LoadBalancer' } },
    ]
    this.source.set(objects)
  }

  create({ accepts, options }: Setup, announcers: readonly AnnouncerFactory[] = [bgp()]): void {
    this.configure()
    const delivery = accepts ? this.#delivery() : undefined
    this.speaker = new Speaker({
      ...announcerContext({ node: 'a', network: this.host, clock: this.clock, random: seededRandom(2) }),
      source: this.source,
      health: this.health,
      version: '1',
      standalone: true,
      announcers: [...announcers, ...(delivery?.announcers ?? [])],
      ...(delivery && { delivery }),
      ...options,
    })
    delivery?.follow(this.speaker)
  }

  #delivery(): LocalDelivery {
    let state: 'released' | 'pending' | 'accepted' = 'released'
    const release = (): void => {
      if (state !== 'released') this.see('released')
      state = 'released'
    }
    const backend: ConstructorParameters<typeof LocalDelivery>[0] = {
      via: 'lo',
      start: async () => {},
      accept: addresses => {
        if (!addresses.has(vip)) return release()
        if (state !== 'released') return
        state = 'pending'
        this.clock.after(this.acceptMs, () => {
          state = 'accepted'
          this.see('accepted')
          backend.onChange([vip])
        })
      },
      stateOf: () => (state === 'accepted' ? state : 'pending'),
      onChange: () => {},
      [Symbol.asyncDispose]: async () => release(),
    }
    return new LocalDelivery(backend)
  }

  setDrained(isDrained: boolean): void {
    this.health.isDrained = isDrained
    this.health.events.emit('health:changed')
  }

  async stop(hostStops = false): Promise<void> {
    await drainRoutes(this.speaker, async () => hostStops)
    await handOver(this.speaker, undefined, async () => hostStops, this.clock)
    this.see('stopped')
  }
}

describe('a shutdown', () => {
  it('sends GRACEFUL_SHUTDOWN, with LOCAL_PREF 0 over iBGP, and withdraws after the drain time', async () => {
    const site = await Site.start({ routers: { ebgp: { as: 2 }, ibgp: { as: 1 } } })
    expect(await site.during(() => site.stop())).toEqual([
      '0.0 ebgp: path [1] 65535:0',
      '0.0 ibgp: path [] localPref 0 65535:0',
      '1.5 ebgp: cease',
      '1.5 ebgp: withdrawn',
      '1.5 ibgp: cease',
      '1.5 ibgp: withdrawn',
      '1.5 stopped',
    ])
  })

  it('does not wait without an established session', async () => {
    const site = new Site({})
    site.create({ accepts: true })
    await site.during(() => site.speaker.start())
    expect(await site.during(() => site.stop())).toEqual(['0.0 released', '0.0 stopped'])
  })

  it('leaves the routes of a graceful restart unchanged, and does not wait for them', async () => {
    const site = await Site.start({ routers: { tor: { as: 2, restarts: true } } })
    expect(await site.during(() => site.stop())).toEqual(['0.0 stopped'])
  })

  it('drains only the peers without graceful restart', async () => {
    const site = await Site.start({ routers: { keeps: { as: 2, restarts: true }, tor: { as: 2 } } })
    const seen = await site.during(() => site.stop())
    expect(seen).toContain('0.0 tor: path [1] 65535:0')
    expect(seen.filter(line => line.includes('keeps'))).toEqual([])
  })

  it('of the whole host drains peers with graceful restart too', async () => {
    const site = await Site.start({ routers: { tor: { as: 2, restarts: true } } })
    expect(await site.during(() => site.stop(true))).toEqual([
      '0.0 tor: path [1] 65535:0',
      '1.5 stopped',
      '1.5 tor: cease',
      '1.5 tor: withdrawn',
    ])
  })

  it('with local delivery withdraws despite graceful restart, and accepts traffic for another second', async () => {
    const site = await Site.start({ routers: { tor: { as: 2, restarts: true } }, accepts: true })
    expect(await site.during(() => site.stop())).toEqual([
      '0.0 tor: path [1] 65535:0',
      '1.5 tor: withdrawn',
      '2.5 released',
      '2.5 stopped',
    ])
  })

  it('with local delivery leaves no route behind if the speaker is closed without a drain', async () => {
    const site = await Site.start({ routers: { tor: { as: 2, restarts: true } }, accepts: true })
    expect(await site.during(() => site.speaker.close())).toContain('0.0 tor: withdrawn')
  })

  it('withdraws at once with a drain time of 0', async () => {
    const site = await Site.start({ options: { bgpDrainTimeMs: 0 } })
    expect(await site.during(() => site.stop())).toEqual([
      '0.0 stopped',
      '0.0 tor: cease',
      '0.0 tor: withdrawn',
    ])
  })

  it('waits only for the rest of a drain that is under way', async () => {
    const site = await Site.start()
    await site.during(() => site.setDrained(true), 1000)
    expect(await site.during(() => site.stop())).toEqual([
      '0.5 stopped',
      '0.5 tor: cease',
      '0.5 tor: withdrawn',
    ])
  })

  it('of an embedded speaker drains for bgpDrainTimeMs', async () => {
    const site = new Site({})
    await site.listen()
    const announcers = [embeddedBgp({ asn: 1, peers: [{ address: '10.0.0.10', asn: 2 }] })]
    const options = { name: 'a', network: site.host, clock: site.clock, announcers }
    await expect(createSpeaker({ ...options, bgpDrainTimeMs: 60_001 })).rejects.toThrow(
      'bgpDrainTimeMs must be',
    )
    const speaker = await createSpeaker({ ...options, bgpDrainTimeMs: 3000 })
    await site.during(() => speaker.setAddresses([{ address: vip }]))
    expect(await site.during(() => speaker.close())).toEqual([
      '0.0 tor: path [1] 65535:0',
      '3.0 tor: cease',
      '3.0 tor: withdrawn',
    ])
  })
})

describe.each([
  ['a drain', (site: Site, isOn: boolean) => site.setDrained(isOn)],
  ['the exclusion label', (site: Site, isOn: boolean) => site.configure(isOn ? excluded : {})],
])('%s', (_, set) => {
  it('drains, withdraws and releases in that order; its end announces only what the host accepts', async () => {
    const site = await Site.start({ routers: { tor: { as: 2, restarts: true } }, accepts: true })
    expect(await site.during(() => set(site, true))).toEqual([
      '0.0 tor: path [1] 65535:0',
      '1.5 tor: withdrawn',
      '2.5 released',
    ])
    site.acceptMs = 2000
    expect(await site.during(() => set(site, false))).toEqual(['2.0 accepted', '2.0 tor: path [1]'])
  })

  it('restores the routes without a withdrawal if it ends within the drain time', async () => {
    const site = await Site.start({ accepts: true })
    await site.during(() => set(site, true), 1000)
    expect(await site.during(() => set(site, false))).toEqual(['0.0 tor: path [1]'])
  })
})

it('prepends the AS path over eBGP by the highest count, and keeps it after an invalid edit', async () => {
  const site = await Site.start({ routers: { ebgp: { as: 2 }, ibgp: { as: 1 } } })
  expect(await site.during(() => site.configure({}, ['1', '2', '0']))).toEqual(['0.0 ebgp: path [1,1,1]'])
  for (const invalid of ['11', '-1', '65001 65001']) {
    expect(await site.during(() => site.configure({}, ['1', invalid, '0']))).toEqual([])
    expect(site.speaker.problems).toMatchObject([
      { severity: 'error', field: 'metadata.annotations["carillon.io/bgp-as-path-prepend"]' },
    ])
  }
  expect(await site.during(() => site.configure())).toEqual(['0.0 ebgp: path [1]'])
})

it('announces a layer 2 address only after passing it to the delivery, and never as a standby', async () => {
  const site = new Site({})
  const calls: string[] = []
  const recording =
    (name: string): AnnouncerFactory =>
    () => ({
      name,
      speakers: 'one',
      families: [4],
      events: new EventEmitter(),
      start: async () => {},
      announce: () => void calls.push(name),
      standBy: () => void calls.push('standBy'),
      status: () => [],
      [Symbol.asyncDispose]: async () => {},
    })
  const announcers = [recording('accept')]
  const hold = (): Disposable => ({ [Symbol.dispose]: () => {} })
  const delivery = { announcers, acceptsOnStandby: false, events: { on() {} }, accepts: () => true, hold }
  site.create({ options: { delivery } }, [recording('arp'), ...announcers])
  await site.during(() => site.speaker.start())
  expect([...new Set(calls)]).toEqual(['accept', 'arp'])
})
