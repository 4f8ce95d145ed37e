import { once } from 'node:events'
import { execPath } from 'node:process'
import { setTimeout as pause } from 'node:timers/promises'
import { eventually, type WaitOptions } from '../../../support/eventually.ts'
import { Lab, setUp } from '../../lab/lab.ts'
import type { LabProcess } from '../../lab/lab-process.ts'
import type { Router } from '../routers/router.ts'
import type { RouterConfig } from '../routers/router-config.ts'
import { Routers } from '../routers/routers.ts'
import { addressOf, type Host, hosts, site } from './site.ts'

/** The routers that install ECMP routes in the kernel. */
export const forwardingRouters = ['frr', 'bird'] as const

/** The programs that an `AnycastLab` needs. */
export const anycastPrograms: readonly string[] = ['/usr/lib/frr/bgpd', 'bird', 'bridge', 'nft']

export interface AnycastOptions {
  readonly router: (typeof forwardingRouters)[number]
  /** The router runs BFD with three intervals of 300 ms. @default false */
  readonly bfd?: boolean
  /** The router is in the hosts' AS. @default false */
  readonly isInternal?: boolean
  /** The hosts have no default route, and the router announces one. @default false */
  readonly announcesDefaultRoute?: boolean
}

/** A BGP speaker for the hosts. Its process has the name of its host. */
export interface HostSpeaker {
  start(lab: AnycastLab, host: Host): Promise<void>
  /** Stops the speaker as for a planned restart, and resolves when it has exited. */
  stopForRestart(lab: AnycastLab, host: Host): Promise<void>
}

/** What the client saw. It makes 50 new connections a second, and keeps 60 open. */
export interface Traffic {
  /** The number of new connections. */
  readonly attempted: number
  /** New connections that were refused, had no route, or got no response within 0.8 s. */
  readonly lost: number
  /** New connections that were reset after their SYN was answered, as when the router rehashes during the handshake. */
  readonly reset: number
  /** Open connections that were closed, or did not recover. */
  readonly broken: number
  /** The hosts that served new connections, sorted. */
  readonly servers: readonly string[]
}

/** Paths are relative to the repository's root, where tests and benchmarks run. */
const programs = 'test/support/peers/programs'

const uplink = { router: '198.51.100.1', client: '198.51.100.2' }

const routerSysctls = {
  'net.ipv4.ip_forward': 1,
  // Hash the addresses, the protocol and the ports. Policy 1 would use the sending socket's hash, which changes when TCP retransmits.
  'net.ipv4.fib_multipath_hash_policy': 3,
  'net.ipv4.fib_multipath_hash_fields': 0x37,
}

/**
 * Three hosts with a backend each, a router that forwards with the kernel's ECMP, and a client behind the router. Unless stated, BGP
 * timers are the router's defaults, except that it retries connections every second.
 */
export class AnycastLab extends Lab {
  readonly #options: AnycastOptions
  #routers: Routers | undefined
  #router: Router | undefined
  /** Below the kernel's range of ephemeral ports. */
  #nextClientPort = 2000

  private constructor(name: string, options: AnycastOptions) {
    super(name)
    this.#options = options
  }

  /** Starts the router and the backends, but no speakers. */
  static build(name: string, options: AnycastOptions): Promise<AnycastLab> {
    return setUp(new AnycastLab(name, options), async lab => {
      lab.#routers = lab.use(await Routers.in(lab.net))
      await lab.file('gossip.key', site.gossipKey)
      await lab.addHost('client', [`${uplink.client}/24`], 'uplink')
      await lab.net.ipIn('client', 'route', 'add', 'default', 'via', uplink.router)
      for (const host of hosts) {
        await lab.addHost(host, [`${addressOf(host)}/24`])
        if (!options.announcesDefaultRoute)
          await lab.net.ipIn(host, 'route', 'add', 'default', 'via', site.gateway)
      }
      await Promise.all(hosts.map(host => lab.startBackend(host)))
      await lab.#startGateway('router')
    })
  }

  /** The router that forwards the client's traffic. */
  get router(): Router {
    if (!this.#router) throw new Error('the lab is not built')
    return this.#router
  }

  get routerAs(): number {
    return this.#options.isInternal ? site.hostAs : site.routerAs
  }

  /** A replacement of the router has the same IP and MAC addresses. */
  async #startGateway(name: string): Promise<void> {
    await this.addHost(name, [`${site.gateway}/24`])
    await this.addLink(name, 'eth1', [`${uplink.router}/24`], 'uplink')
    await this.net.ipIn(name, 'link', 'set', 'eth0', 'address', '02:00:00:00:82:01')
    await this.net.ipIn(name, 'link', 'set', 'eth1', 'address', '02:00:00:00:82:02')
    await this.net.sysctl(name, routerSysctls)
    this.#router = await this.#startRouter(name, site.gateway)
  }

  /** Starts a router at `site.secondRouter`. */
  async addSecondRouter(): Promise<Router> {
    await this.addHost('second', [`${site.secondRouter}/24`])
    return this.#startRouter('second', site.secondRouter)
  }

  #startRouter(name: string, routerId: string): Promise<Router> {
    if (!this.#routers) throw new Error('the lab is not built')
    const { router, bfd, announcesDefaultRoute } = this.#options
    const config: RouterConfig = {
      as: this.routerAs,
      routerId,
      install: true,
      routes: announcesDefaultRoute ? [{ prefix: '0.0.0.0/0' }] : [],
      neighbors: hosts.map(host => ({
        address: addressOf(host),
        remoteAs: site.hostAs,
        ...(bfd && { bfd: { transmitMs: 300, receiveMs: 300, multiplier: 3 } }),
      })),
    }
    return this.#routers.start(router, name, config)
  }

  /**
   * Replaces the router with one that knows none of its TCP connections, as after a power failure. The hosts get no FIN or RST, and keep
   * their carrier. Resolves when the new router accepts commands.
   */
  async replaceRouter(silenceMs = 0): Promise<void> {
    const old = this.router
    await this.disconnect(old.host)
    await old.kill()
    await pause(silenceMs)
    await this.#startGateway(`${old.host}2`)
  }

  async startBackend(host: Host): Promise<void> {
    const command = [execPath, `${programs}/anycast-backend.mjs`, host]
    await waitUntilReady(this.launch(host, command, { name: `backend ${host}` }))
  }

  async killBackend(host: Host): Promise<void> {
    await this.stop(`backend ${host}`, 'SIGKILL')
  }

  /** Resolves right after the next health check of a host's backend. */
  async nextHealthCheck(host: Host): Promise<void> {
    const output = this.processes.get(`backend ${host}`)?.child.stdout
    if (!output) throw new Error(`${host} has no backend`)
    await once(output, 'data', { signal: AbortSignal.timeout(30_000) })
  }

  /** Starts speakers, and waits until the router forwards to their hosts. */
  async startSpeakers(speaker: HostSpeaker, on: readonly Host[] = hosts): Promise<void> {
    await Promise.all(on.map(host => speaker.start(this, host)))
    await this.waitForNextHops(on, { withinMs: 60_000 }).catch((error: Error) => {
      throw new Error([error.message, ...on.map(host => this.log(host))].join('\n'))
    })
    if (this.#options.bfd) await this.#waitForBfd(on)
  }

  /** A session comes up with intervals of a second, and then negotiates the configured ones. */
  async #waitForBfd(on: readonly Host[]): Promise<void> {
    await eventually(
      'BFD to be up at its configured rate',
      () => this.router.bfd(),
      sessions =>
        sessions.filter(({ state, detectMs }) => state === 'up' && detectMs < 1000).length === on.length,
    )
  }

  /** Restarts the speaker of each host in turn. */
  async rollingRestart(speaker: HostSpeaker): Promise<void> {
    for (const host of hosts) {
      await speaker.stopForRestart(this, host)
      await speaker.start(this, host)
      await this.waitForRestart(host)
    }
  }

  /** Waits until a host whose previous speaker has exited has a session and a route again. */
  async waitForRestart(host: Host): Promise<void> {
    await eventually(
      `a session with ${host}`,
      () => this.router.sessions(),
      sessions =>
        sessions.some(({ neighbor, state }) => neighbor === addressOf(host) && state === 'Established'),
    )
    // The router drops stale routes at End-of-RIB, which follows the start of the session.
    await pause(2000)
    await eventually(
      `a route to ${host}`,
      () => this.nextHops(),
      nextHops => nextHops.includes(host),
    )
  }

  /** The hosts to which the router's kernel forwards a VIP. */
  async nextHops(vip: string = site.vip): Promise<readonly Host[]> {
    const route = await this.net.ipIn(this.router.host, 'route', 'show', vip)
    return hosts.filter(host => route.includes(`via ${addressOf(host)} `))
  }

  async waitForNextHops(expected: readonly Host[], options?: WaitOptions): Promise<void> {
    const poll = async (): Promise<readonly Host[]> => {
      // Each poll starts a program, which would otherwise compete with the speakers for the CPU.
      await pause(50)
      return this.nextHops()
    }
    await eventually(`the next hops [${expected}]`, poll, found => `${found}` === `${expected}`, options)
  }

  /** The IPv4 addresses that a host's kernel delivers locally. */
  async localAddresses(host: Host): Promise<readonly string[]> {
    const routes = await this.net.ipIn(host, '-4', '-json', 'route', 'show', 'table', 'all', 'type', 'local')
    return (JSON.parse(routes) as { dst: string }[]).map(({ dst }) => dst)
  }

  /** Runs the client from just before `event` until a second after it. */
  async trafficDuring(event: () => Promise<unknown>): Promise<Traffic> {
    const command = [execPath, `${programs}/anycast-client.mjs`, site.vip, String(this.#nextClientPort)]
    const client = this.launch('client', command)
    const closed = once(client.child, 'close')
    await waitUntilReady(client)
    await event()
    await pause(1000)
    client.child.kill('SIGTERM')
    await closed

    if (client.child.exitCode !== 0) throw new Error(`the client failed: ${client.log}`)
    const traffic: Traffic = JSON.parse(client.log.trim().split('\n').at(-1) ?? '')
    // The ports of this client stay in TIME_WAIT. It has used fewer than 100 for its open connections.
    this.#nextClientPort += traffic.attempted + 100
    return traffic
  }
}

async function waitUntilReady(program: LabProcess): Promise<void> {
  await eventually('a program to be ready', () => {
    if (!program.isRunning) throw new Error(`a program has exited: ${program.log}`)
    return program.log.includes('ready\n') || undefined
  })
}
