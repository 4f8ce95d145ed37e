import { mkdirSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { env } from 'node:process'
import { Lab } from '../../../test/support/lab/lab.ts'
import type { LabProcess } from '../../../test/support/lab/lab-process.ts'
import { ProbeClient } from '../probe-client.ts'
import { vip } from '../speakers.ts'
import { Daemon } from './daemon.ts'
import { type Fault, faultKinds, type Interval } from './fault.ts'
import type { History } from './history.ts'
import type { Client, Observation } from './observation.ts'
import { findOutages, type HealthChange } from './outages.ts'
import { type Product, prepare, products } from './products.ts'
import { switchRules } from './switch-rules.ts'

/** The paths of the compiled answers.cc and arp-observer.cc. */
export interface Programs {
  readonly answers: string
  readonly observer: string
}

const addresses = { client: '10.77.0.1', observer: '10.77.0.2', router: '10.77.0.254' }
const probeEveryMs = 20
const observeEveryMs = 100
/** Longer than any history. */
const routerArpTimeoutSeconds = 14_400

/** The instruments run at real-time priority, so that CPU load does not cause lost probes. */
const realTime = ['chrt', '--rr', '2']

/** The network of one product in one history: the hosts, two clients and an ARP observer on a switch. */
export class ChaosLab extends Lab {
  readonly product: Product
  readonly #history: History
  readonly #daemons = new Map<string, Daemon>()
  readonly #clients = new Map<Client, ProbeClient>()
  #rules = ''
  #withoutCarrier: readonly string[] = []

  constructor(product: Product, history: History) {
    super(`chaos-${history.seed}-${products.indexOf(product)}`)
    this.product = product
    this.#history = history
  }

  /** Creates the network, and starts everything except the daemons. */
  async build({ answers, observer }: Programs): Promise<void> {
    for (const [name, address] of Object.entries(addresses)) await this.addHost(name, [`${address}/24`])
    await this.net.sysctl('router', {
      'net.ipv4.neigh.eth0.base_reachable_time_ms': routerArpTimeoutSeconds * 1000,
      'net.ipv4.neigh.eth0.delay_first_probe_time': routerArpTimeoutSeconds,
    })
    for (const host of this.#history.hosts) {
      await this.addHost(host, [`${this.#addressOf(host)}/24`])
      await this.net.ipIn(host, 'route', 'add', 'default', 'via', addresses.router)
      // A namespace inherits this setting from the machine. A standby must not forward probes to the owner.
      await this.net.sysctl(host, { 'net.ipv4.ip_forward': 0 })
      this.launch(host, [...realTime, answers, 'serve', host], { name: `${host} server` })
    }
    await this.#applyNetworkFaults([])
    const probe = [...realTime, answers, 'ask', vip[4], `${probeEveryMs}`]
    this.#clients.set('Linux client', new ProbeClient(this.launch('client', probe).child))
    this.#clients.set('router', new ProbeClient(this.launch('router', probe).child))
    this.launch('observer', [...realTime, observer, addresses.observer, vip[4], `${observeEveryMs}`])
  }

  /** Starts the daemon of a host for the first time. */
  start(host: string): void {
    this.#daemons.set(host, this.use(new Daemon(() => this.#launchDaemon(host))))
  }

  /** True if all started daemons have logged, and `host` has answered both clients without a gap for `ms`. */
  isServedBy(host: string, ms: number): boolean {
    const haveLogged = [...this.#daemons.values()].every(({ process }) => process.log !== '')
    return haveLogged && [...this.#clients.values()].every(client => client.steady(ms) === host)
  }

  /** Throws if a daemon or an instrument has exited. */
  assertRunning(): void {
    for (const [name, { isRunning, log }] of this.processes)
      if (!isRunning) throw new Error(`${this.product}: ${name} exited unexpectedly:\n${log.slice(-2000)}`)
  }

  /** Injects a fault. `active` includes it. */
  async inject(fault: Fault, active: readonly Fault[]): Promise<void> {
    const { signal } = faultKinds[fault.kind]
    if (signal) await this.#daemonOf(fault).signal(signal)
    await this.#applyNetworkFaults(active)
    if (fault.kind !== 'reboot') return
    for (const host of fault.hosts) {
      await this.net.ipIn(host, 'address', 'flush', 'to', `${vip[4]}/32`)
      await this.net.ipIn(host, 'neigh', 'flush', 'all')
    }
  }

  /** Reverts a fault. `active` excludes it. */
  async revert(fault: Fault, active: readonly Fault[]): Promise<void> {
    await this.#applyNetworkFaults(active)
    const { signal } = faultKinds[fault.kind]
    if (signal === 'SIGSTOP') await this.#daemonOf(fault).signal('SIGCONT')
    else if (signal) this.#daemonOf(fault).restart()
  }

  /** Evaluates a period of the monotonic clock. */
  observe(period: Interval, changes: readonly HealthChange[]): Observation {
    const relative = ({ from, to }: Interval): Interval => ({
      from: from - period.from,
      to: to - period.from,
    })
    const outagesOf = (client: Client): Interval[] => {
      const probes = this.#clients.get(client)?.probes ?? []
      const sent = probes.filter(({ at }) => at <= period.to)
      return findOutages(sent, changes).map(relative)
    }
    const splitBrain = this.log('observer')
      .split('\n')
      .map(line => line.split(' ').map(Number))
      .flatMap(([from = 0, to = 0, hosts = 0]) => (hosts > 1 ? [{ from, to }] : []))
      .filter(({ from }) => from >= period.from && from < period.to)
    return {
      outages: { 'Linux client': outagesOf('Linux client'), router: outagesOf('router') },
      splitBrain: splitBrain.map(relative),
    }
  }

  async #applyNetworkFaults(active: readonly Fault[]): Promise<void> {
    const rules = switchRules(active, host => this.port(host).port)
    if (rules !== this.#rules) await this.run('switch', 'nft', rules)
    this.#rules = rules
    const unplugging = active.filter(({ kind }) => kind === 'link down' || kind === 'reboot')
    const withoutCarrier = unplugging.flatMap(({ hosts }) => hosts)
    for (const host of this.#history.hosts) {
      const isDown = withoutCarrier.includes(host)
      if (isDown === this.#withoutCarrier.includes(host)) continue
      await this.setCarrier(host, isDown ? 'down' : 'up')
    }
    this.#withoutCarrier = withoutCarrier
  }

  #launchDaemon(name: string): LabProcess {
    // The configuration folder is emptied to remove stale PID files. The state folder survives a restart.
    const folder = join(this.folder, name)
    const state = join(this.folder, `${name}-state`)
    rmSync(folder, { recursive: true, force: true })
    for (const path of [folder, state]) mkdirSync(path, { recursive: true })
    const { hosts } = this.#history
    const others = hosts
      .filter(host => host !== name)
      .map(host => ({ name: host, address: this.#addressOf(host) }))
    const place = { name, address: this.#addressOf(name), number: hosts.indexOf(name) + 1, others, folder }
    const command = prepare(this.product, this.#history, place)
    // Other environment variables could change Carillon's defaults.
    return this.launch(name, command, { detached: true, env: { PATH: env.PATH, STATE_DIRECTORY: state } })
  }

  #addressOf(host: string): string {
    return `10.77.0.${11 + this.#history.hosts.indexOf(host)}`
  }

  #daemonOf({ hosts: [host = ''] }: Fault): Daemon {
    const daemon = this.#daemons.get(host)
    if (!daemon) throw new Error(`${host} has no daemon`)
    return daemon
  }
}
