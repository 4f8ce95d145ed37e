import type { AddressAnswer, AddressQuery } from '@carillon/model'
import type { Clock } from '@carillon/runtime'
import { sleep } from '@carillon/runtime/unstable'
import type { MonitoredOwner, Path } from './monitored-owner.ts'

export interface ArpProberContext {
  readonly clock: Clock
  /** Sends an ARP or NDP request; see `Announcer.resolve`. */
  readonly resolve: (query: AddressQuery) => Promise<readonly AddressAnswer[] | undefined>
  /** Requests from the owner the MAC addresses that it announces an address from. Undefined: no response. */
  readonly queryOwner: (
    owner: string,
    address: string,
    isSuspect: boolean,
  ) => Promise<readonly string[] | undefined>
}

/** The result of probing an address. */
export interface ProbeResult {
  /**
   * - `heard`: the owner replies to broadcast and unicast requests.
   * - `silent`: the owner does not reply to broadcast requests.
   * - `misdirected`: it replies to broadcast requests only, so switches send its unicast frames elsewhere.
   * - `unknown`: the probes were inconclusive.
   */
  readonly state: 'heard' | 'silent' | 'misdirected' | 'unknown'
  /** The owner confirmed over gossip that it announces the address. */
  readonly isConfirmed: boolean
}

/** Another device that replies for an address. `mac` is undefined if there is none. */
export interface ConflictingDevice {
  readonly mac: string | undefined
}

/** Reply timeout. Hosts on the same segment normally reply within a millisecond. */
const replyTimeoutMs = 200

/** If the timeout fires this much too late, this node is overloaded and may have missed the reply. */
const overloadMs = 150

/**
 * Number of probes before and after querying the owner. Together they are enough that 10 % frame loss does
 * not make an owner look silent.
 */
const attempts = { before: 2, after: 6 }

/** How long a second device must keep replying to count as a conflict: the address may be failing over. */
const failoverGraceMs = 3000

/** Probes an address with ARP (IPv4) or NDP (IPv6) to see the replies that a client on the segment would get. */
export class ArpProber {
  readonly #context: ArpProberContext

  constructor(context: ArpProberContext) {
    this.#context = context
  }

  /**
   * Sends one request: unicast to the MAC address `to`, or else broadcast. Returns undefined if this node
   * cannot send it, or is too overloaded to trust a timeout.
   */
  async #request(
    address: string,
    interfaceName: string,
    to?: string,
  ): Promise<readonly AddressAnswer[] | undefined> {
    const { clock, resolve } = this.#context
    const since = clock.now()
    const query = { address, interfaces: [interfaceName], waitMs: replyTimeoutMs }
    const answers = await resolve(to === undefined ? query : { ...query, to })
    return answers?.length === 0 && clock.now() - since > replyTimeoutMs + overloadMs ? undefined : answers
  }

  /** Finds paths to an owner. Gets its MAC addresses over gossip, or by a broadcast request if it does not respond. */
  async discoverPaths(
    owner: MonitoredOwner,
    address: string,
    interfaces: AddressQuery['interfaces'],
  ): Promise<void> {
    const macs = await this.#context.queryOwner(owner.name, address, false)
    owner.macs = macs && new Set(macs)
    const all = { address, interfaces, waitMs: replyTimeoutMs }
    const candidates = macs ?? (await this.#context.resolve(all))?.map(({ mac }) => mac) ?? []
    await this.probePaths(owner, address, interfaces, candidates)
  }

  /** Sends a unicast request to each MAC address, and records the replies as paths to the owner. */
  async probePaths(
    owner: MonitoredOwner,
    address: string,
    interfaces: AddressQuery['interfaces'],
    macs: readonly string[],
  ): Promise<void> {
    const query = { address, interfaces, waitMs: replyTimeoutMs }
    for (const to of macs) owner.recordReplies((await this.#context.resolve({ ...query, to })) ?? [])
  }

  /** Whether the owner replies to a unicast request, as sent by a client that has cached its MAC address. */
  async answersUnicast(address: string, path: Path): Promise<boolean> {
    return ((await this.#request(address, path.interface, path.mac))?.length ?? 0) > 0
  }

  /**
   * Determines whether the owner replies for an address. If the first probes fail, queries the owner over
   * gossip and probes again. The query makes the owner send a broadcast, which repairs stale MAC tables in
   * switches.
   *
   * @param onSuspect called when the first probes have failed
   */
  async probe(
    owner: MonitoredOwner,
    address: string,
    path: Path,
    onSuspect: () => void,
  ): Promise<ProbeResult> {
    const result = (state: ProbeResult['state'], isConfirmed = false): ProbeResult => ({ state, isConfirmed })
    const before = await this.#probeRepeatedly(owner, address, path, attempts.before)
    if (before === 'heard' || before === 'unknown') return result(before)
    onSuspect()
    const macs = await this.#context.queryOwner(owner.name, address, true)
    if (macs) owner.macs = new Set(macs)
    // No MAC addresses: the owner does not announce the address, so silence is expected. An owner that
    // announces it only on other interfaces still counts as silent on this path.
    if (owner.macs?.size === 0) return result('unknown')
    const after = await this.#probeRepeatedly(owner, address, path, attempts.after)
    return result(after, macs !== undefined)
  }

  /** Probes up to `times` times, stopping at the first success. Mixed kinds of failure are inconclusive. */
  async #probeRepeatedly(
    owner: MonitoredOwner,
    address: string,
    path: Path,
    times: number,
  ): Promise<ProbeResult['state']> {
    const states = new Set<ProbeResult['state']>()
    for (let i = 0; i < times; i++) {
      const state = await this.#probeOnce(owner, address, path)
      if (state === 'heard' || state === 'unknown') return state
      states.add(state)
    }
    const [state = 'unknown'] = states
    return states.size === 1 ? state : 'unknown'
  }

  /** Sends a broadcast request, as a new client does, and then a unicast request to the MAC address that replied. */
  async #probeOnce(owner: MonitoredOwner, address: string, path: Path): Promise<ProbeResult['state']> {
    const answers = await this.#request(address, path.interface)
    const found = answers?.find(({ mac }) => owner.hasMac(mac))
    if (!found) return answers ? 'silent' : 'unknown'
    owner.answersBroadcasts = true
    const direct = await this.#request(address, path.interface, found.mac)
    if (!direct) return 'unknown'
    owner.recordReplies(direct)
    return direct.length > 0 ? 'heard' : 'misdirected'
  }

  /** Whether the owner replies to both a broadcast and a unicast request, without retries. */
  async answersBoth(owner: MonitoredOwner, address: string, path: Path): Promise<boolean> {
    return (await this.#probeOnce(owner, address, path)) === 'heard'
  }

  /**
   * Checks whether a device other than the owner replies for the address in two probes `failoverGraceMs`
   * apart. Returns undefined if the check is inconclusive.
   */
  async findConflict(
    owner: MonitoredOwner,
    address: string,
    path: Path,
  ): Promise<ConflictingDevice | undefined> {
    const { clock, queryOwner } = this.#context
    const foreignMacs = async (): Promise<readonly string[] | undefined> =>
      (await this.#request(address, path.interface))?.map(({ mac }) => mac).filter(mac => !owner.hasMac(mac))
    const first = owner.macs && (await foreignMacs())
    if (!first || first.length === 0) return first && { mac: undefined }
    await sleep(clock, failoverGraceMs)
    const macs = await queryOwner(owner.name, address, false)
    if (!macs || macs.length === 0) return undefined
    owner.macs = new Set(macs)
    const later = await foreignMacs()
    return later && { mac: later.find(mac => first.includes(mac)) }
  }
}
