import { mkdir, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { execPath } from 'node:process'
import { profiles } from '@carillon/gossip'
import { eventually } from '../../support/eventually.ts'
import { ArpWatch, monotonic } from './arp-watch.ts'
import { Lab, setUp } from './lab.ts'
import { bin } from './speaker-lab.ts'

const { stalledMs = 0, aloneMs = 0 } = profiles.fast.watch ?? {}

/**
 * Upper bound in milliseconds for an outage, and for two nodes answering at once: the time that the `fast`
 * profile needs to detect a failed process, plus a margin for a loaded machine.
 */
export const boundMs = stalledMs + aloneMs + 640

/** The interface that carries gossip. */
type Gossip = 'eth0' | 'eth1'

/** Overrides for starting a host's speaker. */
export interface Start {
  /** The node name. Defaults to the host name. */
  readonly name?: string
  /** A wrapper command, such as `setpriv`. */
  readonly through?: readonly string[]
  /** The addresses to join. Defaults to all other hosts. */
  readonly join?: readonly string[]
}

/**
 * Hosts with an interface for clients (`eth0`, `10.77.0.1<i>`) and optionally a second one for gossip
 * (`eth1`, `10.78.0.1<i>`). Each host has its own manifest folder. A watcher sends ARP requests continuously,
 * and tests are judged only by the replies that it receives.
 */
export class AvailabilityLab extends Lab {
  readonly hosts: readonly string[]
  readonly #gossip: Gossip
  /** All hosts. The position determines a host's addresses. */
  readonly #places: string[] = []
  readonly #macs = new Map<string, string>()
  #watch: ArpWatch | undefined

  private constructor(name: string, hosts: readonly string[], gossip: Gossip) {
    super(name)
    this.hosts = hosts
    this.#gossip = gossip
  }

  /** @param watched the addresses that the watcher probes */
  static async build(
    name: string,
    hosts: readonly string[],
    watched: readonly string[],
    gossip: Gossip = 'eth1',
  ): Promise<AvailabilityLab> {
    return setUp(new AvailabilityLab(name, hosts, gossip), async lab => {
      await lab.addHost('client', ['10.77.0.1/24'])
      for (const host of hosts) await lab.add(host)
      // The watcher has its own host, because its replies would otherwise update the client's neighbour
      // table.
      await lab.addHost('watch', ['10.77.0.2/24'])
      lab.#watch = new ArpWatch(lab.net, 'watch', '10.77.0.2', watched)
    })
  }

  /** Adds a host that the other hosts do not list as a peer. */
  async add(host: string): Promise<void> {
    this.#places.push(host)
    await mkdir(this.folderOf(host))
    await this.net.host(host)
    await this.plug(host, 'eth0')
    if (this.#gossip === 'eth1') await this.plug(host, 'eth1')
  }

  /** The manifest folder of a host. */
  folderOf(host: string): string {
    return join(this.folder, host)
  }

  #address(host: string, name: Gossip): string {
    return `10.${name === 'eth0' ? 77 : 78}.0.1${this.#places.indexOf(host) + 1}`
  }

  /** Adds an interface to a host: `eth1` joins the gossip network, any other name the client network. */
  async plug(host: string, name: string): Promise<void> {
    const addresses = name === 'eth0' || name === 'eth1' ? [`${this.#address(host, name)}/24`] : []
    await this.addLink(host, name, addresses, name === 'eth1' ? 'back' : 'switch')
    this.#macs.set(await this.mac(host, name), host)
  }

  /** Atomically writes a manifest file on each host, or deletes it if `text` is undefined. */
  async write(file: string, text: string | undefined, hosts: readonly string[] = this.hosts): Promise<void> {
    for (const host of hosts)
      if (text === undefined) await rm(join(this.folderOf(host), file), { force: true })
      else await this.file(join(host, file), text)
  }

  /** Starts `carillon run` on a host. Resolves when the speaker is running or has exited. */
  async start(host: string, { name = host, through = [], join }: Start = {}): Promise<void> {
    const own = this.#address(host, this.#gossip)
    const others = this.hosts.filter(other => other !== host).map(other => this.#address(other, this.#gossip))
    const words = ['--node', name, '--manifests', this.folderOf(host), '--gossip-bind', own, '--http', 'off']
    const peers = (join ?? others).flatMap(address => ['--gossip-join', address])
    const speaker = this.launch(host, [
      ...through,
      execPath,
      bin,
      'run',
      ...words,
      ...['--accept', 'none'],
      ...this.keyFlags,
      ...peers,
    ])
    await eventually(
      `${host} to start`,
      () => speaker.log.includes('speaker running') || !speaker.isRunning,
      Boolean,
    )
  }

  /** Makes a host forward the traffic for an address to another host. */
  async forward(host: string, address: string, to: string): Promise<void> {
    await this.net.sysctl(host, {
      'net.ipv4.ip_forward': 1,
      'net.ipv4.conf.all.send_redirects': 0,
      'net.ipv4.conf.eth0.send_redirects': 0,
    })
    await this.net.ipIn(host, 'route', 'add', address, 'via', this.#address(to, 'eth0'))
  }

  /** True if the client's neighbour table resolves the address to `host`, otherwise undefined. */
  async resolvesTo(host: string, address: string): Promise<true | undefined> {
    const [entry] = JSON.parse((await this.net.ipIn('client', '-j', 'neigh', 'show', address)).trim() || '[]')
    return this.#macs.get(entry?.lladdr) === host || undefined
  }

  /** The hosts that answered for an address in the last `ms` milliseconds. */
  answering(address: string, ms = 200): readonly string[] {
    return this.#watcher.answering(address, monotonic() - ms).map(mac => this.#macs.get(mac) ?? mac)
  }

  /** The only host that answers for an address. Throws if there is none or more than one. */
  owner(address: string): string {
    const hosts = this.answering(address, boundMs)
    if (hosts.length !== 1) throw new Error(`${address} is answered by ${hosts.join(' and ') || 'no host'}`)
    return hosts[0] ?? ''
  }

  /** Waits until exactly one node answers for each address without gaps. */
  async waitForStableOwners(addresses: readonly string[]): Promise<void> {
    const begun = monotonic()
    await eventually(
      'exactly one node to answer for each address',
      () => this.#isStable(addresses, begun) || undefined,
    ).catch((error: Error) => {
      throw new Error(
        [error.message, ...addresses.map(address => this.#describeOwners(address)), ...this.#logs()].join(
          '\n',
        ),
      )
    })
  }

  /** Whether the last `boundMs` lie after `after`, and each address had one owner and no gap during that time. */
  #isStable(addresses: readonly string[], after: number): boolean {
    const from = monotonic() - boundMs
    const watch = this.#watcher
    return (
      from > after &&
      addresses.every(
        address => watch.silenceMs(address, from) < 200 && watch.answering(address, from).length === 1,
      )
    )
  }

  #describeOwners(address: string): string {
    const hosts = this.answering(address)
    return `${address}: ${hosts.join(' and ') || 'no host'} answers`
  }

  /**
   * Runs `action` and waits until each address has one stable owner. Throws if, in the meantime, an address
   * went unanswered or was answered by several hosts for longer than `boundMs`.
   */
  async expectAvailable(
    addresses: readonly string[],
    action: () => Promise<unknown> | unknown,
  ): Promise<void> {
    const since = monotonic()
    const wall = new Date().toISOString()
    let failure: Error | undefined
    try {
      await action()
    } catch (error) {
      failure = error as Error
    }
    const done = monotonic()
    const watch = this.#watcher
    const unstable = await eventually(
      'stable owners',
      () => this.#isStable(addresses, done) || undefined,
    ).then(
      () => false,
      () => true,
    )
    const found = addresses.flatMap(address => {
      const [silence, conflict] = [watch.silenceMs(address, since), watch.conflictMs(address, since)]
      if (silence <= boundMs && conflict <= boundMs && !unstable) return []
      const seen = `no host answered for ${Math.round(silence)} ms, several for ${conflict} ms`
      return [`${this.#describeOwners(address)}; ${seen}`]
    })
    if (failure) found.unshift(failure.message)
    if (found.length > 0) throw new Error([...found, ...this.#logs(wall)].join('\n'), { cause: failure })
  }

  get #watcher(): ArpWatch {
    if (!this.#watch) throw new Error('the lab is not built')
    return this.#watch
  }

  /** The last log lines of each speaker after the ISO time `since`. */
  #logs(since = ''): readonly string[] {
    return [...this.processes].flatMap(([host, { log, child }]) => {
      const lines = log.split('\n').filter(line => (/"time":"([^"]+)"/.exec(line)?.[1] ?? line) > since)
      const tail = lines.slice(-8).map(line => `  ${line.slice(0, 400)}`)
      return [`${host}${child.exitCode === null ? '' : ` (ended with ${child.exitCode})`}:`, ...tail]
    })
  }
}
