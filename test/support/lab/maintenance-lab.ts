import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, vi } from 'vitest'
import { waitForRoutes } from '../peers/routers/learnt.ts'
import type { Router, RouterPath } from '../peers/routers/router.ts'
import { Routers } from '../peers/routers/routers.ts'
import { setUp } from './lab.ts'
import { l2, pool, service } from './manifests.ts'
import { SpeakerLab } from './speaker-lab.ts'
import { serveWeb } from './web.ts'

export const programs = ['/usr/lib/frr/bgpd', 'bird', 'nft']

const accept = { 'node-a': 'local', 'node-b': 'forward', 'node-c': 'local' } as const
export type Host = keyof typeof accept
export const hosts = Object.keys(accept) as readonly Host[]
const addressOf = (host: Host): string => `10.77.0.1${hosts.indexOf(host) + 1}`
/** FRR has graceful restart, and honours GRACEFUL_SHUTDOWN. BIRD has neither, so it uses a route until the withdrawal. */
const routerAddresses = { frr: '10.77.0.21', bird: '10.77.0.22' } as const
/** The VIP that the client in each lab host connects to. */
export const targets = { client: '10.77.0.100', frr: '192.0.2.1', bird: '192.0.2.1' } as const

const metallb = (kind: string, version: string, metadata: object, spec: object): string =>
  `---\n${JSON.stringify({ apiVersion: `metallb.io/${version}`, kind, metadata, spec })}\n`

const manifests = [
  pool('lan', `${targets.client}/32`),
  l2('lan', { ipAddressPools: ['lan'] }),
  service('lan', { addresses: [targets.client] }),
  pool('routed', `${targets.frr}/32`),
  metallb(
    'BGPAdvertisement',
    'v1beta1',
    { name: 'routed', annotations: { 'carillon.io/bgp-as-path-prepend': '2' } },
    { ipAddressPools: ['routed'] },
  ),
  service('routed', { addresses: [targets.frr] }),
  ...Object.entries(routerAddresses).map(([name, peerAddress]) =>
    metallb(
      'BGPPeer',
      'v1beta2',
      { name },
      {
        myASN: 65_010,
        peerASN: 65_020,
        peerAddress,
        connectTime: '1s',
        enableGracefulRestart: name === 'frr',
      },
    ),
  ),
].join('')

/** Three hosts that announce one VIP on layer 2, and one to FRR and BIRD. */
export class MaintenanceLab implements AsyncDisposable {
  readonly speakers: SpeakerLab
  readonly #daemons: Routers
  readonly #routers: Router[] = []
  readonly #state = mkdtempSync(join(tmpdir(), 'carillon-state-'))

  private constructor(speakers: SpeakerLab, daemons: Routers) {
    this.speakers = speakers
    this.#daemons = daemons
    vi.stubEnv('STATE_DIRECTORY', this.#state)
  }

  /** Starts the routers and the web servers, but no speaker. */
  static async build(name: string): Promise<MaintenanceLab> {
    const speakers = await SpeakerLab.build(name, { nodes: hosts, manifests, gossip: 'fast' })
    return setUp(new MaintenanceLab(speakers, speakers.use(await Routers.in(speakers.net))), async lab => {
      for (const kind of ['frr', 'bird'] as const) await lab.#addRouter(kind)
      await Promise.all(hosts.map(host => serveWeb(speakers.net, host)))
    })
  }

  async #addRouter(kind: 'frr' | 'bird'): Promise<void> {
    const { net } = this.speakers
    await this.speakers.addHost(kind, [`${routerAddresses[kind]}/24`])
    await net.sysctl(kind, { 'net.ipv4.fib_multipath_hash_policy': 1 })
    const neighbors = hosts.map(host => ({
      address: addressOf(host),
      remoteAs: 65_010,
      gracefulRestart: 'helper' as const,
    }))
    const config = { as: 65_020, routerId: routerAddresses[kind], neighbors, install: true }
    this.#routers.push(await this.#daemons.start(kind, kind, config))
  }

  async start(names: readonly Host[], ...flags: readonly string[]): Promise<void> {
    const peers = hosts.flatMap(peer => ['--gossip-join', addressOf(peer)])
    await Promise.all(
      names.map(host => this.speakers.start([host], ['--accept', accept[host], ...peers, ...flags])),
    )
  }

  /** Waits until both routers have this path from a host, or none. */
  async expectRoute(host: Host, path: Partial<RouterPath> | undefined): Promise<void> {
    for (const router of this.#routers)
      await waitForRoutes(router, addressOf(host), path ? { [`${targets.frr}/32`]: path } : {})
  }

  async drain(host: Host, flag: '--hold' | '--release'): Promise<void> {
    expect(await this.speakers.carillon(host, 'drain', host, flag)).toMatchObject({ code: 0 })
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.speakers[Symbol.asyncDispose]()
    vi.unstubAllEnvs()
    rmSync(this.#state, { recursive: true })
  }
}
