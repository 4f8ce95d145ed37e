import { randomBytes } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { mkdir, readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { env, execPath, kill } from 'node:process'
import type { SpeakerStatus } from '@carillon/core'
import { eventually } from '../eventually.ts'
import { Lab, setUp } from './lab.ts'
import { serveProbes, UdpProbes } from './udp-probes.ts'

// Relative to the working directory, because benchmarks run a compiled copy of this file.
const bin = 'packages/cli/bin/carillon.js'

/** The preferred firewall, and its standby. */
export const firewalls = ['fw-a', 'fw-b'] as const
export type Firewall = (typeof firewalls)[number]

/**
 * `hang` is SIGSTOP, and `kill` is SIGKILL without a service manager's clean-up. `lan` and `wan` make that switch
 * port drop all frames while the link stays up.
 */
export const gatewayFaults = ['hang', 'kill', 'lan', 'wan'] as const
export type GatewayFault = (typeof gatewayFaults)[number]

export interface GatewayLabOptions {
  readonly family: 4 | 6
  /** @default 'Carillon' */
  readonly product?: 'Carillon' | 'keepalived'
  /** Connects the firewalls by a third link, `eth2`, and gives Carillon the guide's `peers` for it. @default false */
  readonly hasSyncLink?: boolean
}

interface AddressPlan {
  /** A LAN address is this prefix and a host number. */
  readonly lan: string
  readonly prefixLength: number
  readonly lanVip: string
  /** The clients' default gateway: the LAN VIP, or for IPv6 a link-local VIP of the same group. */
  readonly gateway: string
  readonly publicVip: string
  readonly router: string
  /** An address behind the router. */
  readonly server: string
}

const addressPlans: Readonly<Record<4 | 6, AddressPlan>> = {
  4: {
    lan: '192.168.1.',
    prefixLength: 24,
    lanVip: '192.168.1.254',
    gateway: '192.168.1.254',
    publicVip: '203.0.113.2',
    router: '203.0.113.1',
    server: '198.51.100.1',
  },
  6: {
    lan: 'fd00:1::',
    prefixLength: 64,
    lanVip: 'fd00:1::254',
    gateway: 'fe80::1',
    publicVip: '2001:db8:1::2',
    router: '2001:db8:1::1',
    server: '2001:db8:2::1',
  },
}

/** The firewalls' IPs in the guide's snippet for a sync link, which sets only `peers`. */
function syncLinkPeers(): readonly string[] {
  const guide = readFileSync('docs/migrating/from-keepalived.md', 'utf8')
  const peers = /## A firewall pair\n.*?sync link.*?```yaml\npeers: \[([^\]]+)\]\n```/s.exec(guide)?.[1]
  if (peers === undefined) throw new Error('the guide has no snippet for a sync link')
  return peers.split(', ')
}

/**
 * The firewall pair of docs/migrating/from-keepalived.md, run by Carillon or by keepalived with default settings.
 * The firewalls have the LAN on `eth0` and the WAN on `eth1`, where the public VIP is their only IP. They masquerade
 * the clients' traffic to a server behind `router`, which has no route to the LAN.
 */
export class GatewayLab extends Lab {
  readonly addresses: AddressPlan
  readonly #family: 4 | 6
  readonly #isCarillon: boolean
  /** The firewalls' IPs on the sync link, or undefined without that link. */
  readonly #syncAddresses: readonly string[] | undefined
  #clients = 0

  private constructor({ family, product = 'Carillon', hasSyncLink = false }: GatewayLabOptions) {
    super(`gateway${family}-${product.toLowerCase()}`)
    this.addresses = addressPlans[family]
    this.#family = family
    this.#isCarillon = product === 'Carillon'
    this.#syncAddresses = hasSyncLink ? syncLinkPeers() : undefined
  }

  /** Resolves when `fw-a` holds the VIPs, and `fw-b` is its standby. */
  static build(options: GatewayLabOptions): Promise<GatewayLab> {
    return setUp(new GatewayLab(options), async lab => {
      await lab.#addRouter()
      for (const firewall of firewalls) await lab.#addFirewall(firewall)
      await lab.file('gossip.key', randomBytes(32).toString('base64'))
      for (const firewall of firewalls)
        await (lab.#isCarillon ? lab.#startCarillon(firewall) : lab.#startKeepalived(firewall))
      await lab.waitForStandby()
      await lab.waitForOwner('fw-a')
    })
  }

  /** Adds a LAN client. It has no neighbour entry for its gateway until its probes start. */
  async addClient(host: string): Promise<UdpProbes> {
    const { lan, prefixLength, gateway, server } = this.addresses
    await this.addHost(host, [`${lan}${100 + this.#clients++}/${prefixLength}`], 'lan')
    await this.net.ipIn(host, 'route', 'add', 'default', 'via', gateway, 'dev', 'eth0')
    return await UdpProbes.prepare(this, host, server)
  }

  async inject(fault: GatewayFault, firewall: Firewall): Promise<void> {
    if (fault === 'lan' || fault === 'wan') return await this.setPort(firewall, fault, 'dead')

    // keepalived's parent restarts a killed VRRP process, and the VRRP process releases the VIPs when its parent
    // exits. So both processes are paused first, and the VRRP process is killed before its parent.
    const pids = await this.#daemonPids(firewall)
    for (const pid of pids) kill(pid, 'SIGSTOP')
    if (fault === 'kill') for (const pid of pids) kill(pid, 'SIGKILL')
  }

  /** A dead switch port drops all frames, and keeps its carrier. */
  setPort(firewall: Firewall, network: 'lan' | 'wan', state: 'dead' | 'working'): Promise<void> {
    return this.net.cut(this.port(firewall, network === 'lan' ? 'eth0' : 'eth1'), state === 'dead')
  }

  /** The firewalls whose kernel has the LAN VIP, and those whose kernel has the public VIP. */
  async holders(): Promise<{ readonly lan: readonly Firewall[]; readonly wan: readonly Firewall[] }> {
    const listings = await Promise.all(firewalls.map(firewall => this.net.ipIn(firewall, 'address', 'show')))
    const holdersOf = (vip: string): readonly Firewall[] =>
      firewalls.filter((_, i) => listings[i]?.includes(` ${vip}/`))
    return { lan: holdersOf(this.addresses.lanVip), wan: holdersOf(this.addresses.publicVip) }
  }

  /** Waits until this firewall, and no other, holds both VIPs. */
  async waitForOwner(firewall: Firewall): Promise<void> {
    await eventually(
      `${firewall} to hold both VIPs`,
      () => this.holders(),
      ({ lan, wan }) => lan.join() === firewall && wan.join() === firewall,
      { withinMs: 60_000 },
    )
  }

  /** Waits until both daemons run and, with Carillon, see each other as alive and out of hold-down. */
  async waitForStandby(): Promise<void> {
    for (const firewall of firewalls)
      await eventually(`${firewall} to be ready`, () => this.#isReady(firewall), Boolean)
  }

  /** The roles that Carillon's hooks have set on a firewall, oldest first. */
  async roles(firewall: Firewall): Promise<readonly string[]> {
    const text = await readFile(join(this.folder, firewall, 'roles'), 'utf8').catch(() => '')
    return text.split('\n').filter(Boolean)
  }

  async #isReady(firewall: Firewall): Promise<boolean> {
    if (!this.#isCarillon) return this.log(firewall).includes('Entering BACKUP STATE')

    const { code, stdout } = await this.net.exec(firewall, 'curl', [
      '-sf',
      'http://127.0.0.1:7472/api/v1/status',
    ])
    if (code !== 0) return false
    const alive = (JSON.parse(stdout) as SpeakerStatus).members.filter(({ liveness }) => liveness === 'alive')
    return alive.length === firewalls.length && !JSON.stringify(alive).includes('heldDown')
  }

  /** The PIDs of a firewall's daemon. keepalived's VRRP process precedes its parent. */
  async #daemonPids(firewall: Firewall): Promise<readonly number[]> {
    const pid = this.pid(firewall)
    if (pid === undefined || !this.isRunning(firewall)) throw new Error(`${firewall} runs no daemon`)
    if (this.#isCarillon) return [pid]
    return [Number(await readFile(join(this.folder, firewall, 'vrrp.pid'), 'utf8')), pid]
  }

  #lanAddress(firewall: Firewall): string {
    return `${this.addresses.lan}${firewalls.indexOf(firewall) + 1}`
  }

  async #addRouter(): Promise<void> {
    const { router, prefixLength, server } = this.addresses
    await this.addHost('router', [`${router}/${prefixLength}`], 'wan')
    await this.net.ipIn('router', 'address', 'add', server, 'dev', 'lo')
    await this.net.sysctl('router', { 'net.ipv4.conf.all.rp_filter': 1, 'net.ipv6.conf.all.forwarding': 1 })
    serveProbes(this, 'router', server)
  }

  async #addFirewall(firewall: Firewall): Promise<void> {
    await mkdir(join(this.folder, firewall))
    await this.addHost(firewall, [`${this.#lanAddress(firewall)}/${this.addresses.prefixLength}`], 'lan')
    await this.addLink(firewall, 'eth1', [], 'wan')
    const syncAddress = this.#syncAddresses?.[firewalls.indexOf(firewall)]
    if (syncAddress) await this.addLink(firewall, 'eth2', [`${syncAddress}/24`], 'sync')
    await this.net.sysctl(firewall, { 'net.ipv4.ip_forward': 1, 'net.ipv6.conf.all.forwarding': 1 })
    const chain = 'chain out { type nat hook postrouting priority 100; oifname eth1 masquerade; }'
    await this.run(firewall, 'nft', `table ${this.#family === 4 ? 'ip' : 'ip6'} nat { ${chain}; }`)
  }

  async #startCarillon(firewall: Firewall): Promise<void> {
    const { prefixLength, lanVip, gateway, publicVip, router } = this.addresses
    const folder = join(this.folder, firewall)
    const peers = this.#syncAddresses ?? firewalls.map(peer => this.#lanAddress(peer))
    const linkLocal = this.#family === 6 ? `  - { address: '${gateway}%eth0', syncGroup: gateway }` : ''
    const path = await this.file(
      `${firewall}/carillon.yaml`,
      `peers: ${JSON.stringify(peers)}
keyFile: ${join(this.folder, 'gossip.key')}
hooksPerGroup: true
hookRetries: 0
onMove: /bin/echo master >> ${folder}/roles
onRelease: /bin/echo backup >> ${folder}/roles
addresses:
  - { address: '${lanVip}/${prefixLength}%eth0', syncGroup: gateway, preferredNodes: [fw-a] }
  - address: '${publicVip}/${prefixLength}%eth1'
    syncGroup: gateway
    onInterface: true
    routes: [{ to: default, via: '${router}' }]
${linkLocal}
`,
    )
    this.launch(firewall, [execPath, bin, 'run', '--node', firewall, '--config', path], {
      env: { ...env, STATE_DIRECTORY: folder, RUNTIME_DIRECTORY: folder },
    })
  }

  async #startKeepalived(firewall: Firewall): Promise<void> {
    const { prefixLength, lanVip, gateway, publicVip, router } = this.addresses
    const folder = join(this.folder, firewall)
    const priority = firewall === 'fw-a' ? 150 : 100
    const isIpv6 = this.#family === 6
    // The WAN has no IPv4 address for the source of advertisements, so `mcast_src_ip` names the LAN's.
    const path = await this.file(
      `${firewall}/keepalived.conf`,
      `vrrp_sync_group gateway {
  group {
    lan
    wan
  }
}
vrrp_instance lan {
  interface eth0
  virtual_router_id 51
  priority ${priority}
  virtual_ipaddress {
    ${isIpv6 ? `${gateway}/64` : ''}
    ${lanVip}/${prefixLength}
  }
}
vrrp_instance wan {
  interface eth1
  virtual_router_id 52
  priority ${priority}
  ${isIpv6 ? '' : `mcast_src_ip ${this.#lanAddress(firewall)}`}
  virtual_ipaddress {
    ${publicVip}/${prefixLength}
  }
  virtual_routes {
    ${isIpv6 ? '::/0' : '0.0.0.0/0'} via ${router} dev eth1
  }
}
`,
    )
    const pidFiles = ['-p', join(folder, 'main.pid'), '-r', join(folder, 'vrrp.pid')]
    this.launch(firewall, ['keepalived', '--dont-fork', '--log-console', '-P', '-f', path, ...pidFiles])
  }
}
