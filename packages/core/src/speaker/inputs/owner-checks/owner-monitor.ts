import type { AddressAnswer, AddressQuery, Advertisement, Interfaces, StandbyAddress } from '@carillon/model'
import { type Clock, familyOf, type Membership } from '@carillon/runtime'
import type { Diagnoser, FaultList } from '../../feedback.ts'
import { ArpProber, type ProbeResult } from './arp-prober.ts'
import { IndirectProbers } from './indirect-probers.ts'
import { MonitorChannel } from './monitor-channel.ts'
import type { Received } from './monitor-message.ts'
import { MonitoredOwner, type Path } from './monitored-owner.ts'
import { OwnerFaults } from './owner-faults.ts'
import { ProbeSchedule, type ProbeTarget } from './probe-schedule.ts'

export interface OwnerMonitorOptions {
  readonly node: string
  readonly clock: Clock
  readonly random: () => number
  readonly membership: Membership
  /** Whether the named member is alive and runs Carillon. MetalLB speakers do not read speaker messages. */
  readonly isReader: (member: string) => boolean
  /** Calls `Announcer.resolve` of the announcer that handles the address. */
  readonly resolve: (query: AddressQuery) => Promise<readonly AddressAnswer[] | undefined>
  /** Narrows `interfaces` to the interfaces on the address's subnet, if any. Empty if this node is on another subnet. */
  readonly probeInterfaces: (advertisement: Advertisement, interfaces: Interfaces) => Interfaces
  /** Returns the nodes that are likely to share a segment with these Services, and so can probe indirectly. */
  readonly indirectCandidates: (services: readonly string[]) => readonly string[]
  /** Handles a peer's query: returns the MAC addresses that this node announces the address from. */
  readonly onQuery: (inquiry: Received<'inquiry'>) => Promise<readonly string[]>
  /** Handles a peer's probe results for addresses that this node owns. */
  readonly onFailureReport: (report: Received<'result'>) => void
  /** Called for an address that its owner claims to announce, although no reply of that owner has ever arrived. */
  readonly onNeverReplied?: (owner: string, address: string) => void
  readonly faults: FaultList
  readonly diagnoser: Diagnoser
}

/** The final conclusion about one target. */
interface TargetResult {
  readonly target: ProbeTarget
  readonly state: ProbeResult['state']
}

/** Failures are ignored for this long after an owner change, because a failover causes a short gap. */
const settledMs = 2000

/** How long probes must fail before a report if the owner has not confirmed that it announces the address. */
const unconfirmedMs = 10_000

/** The most failed owners whose paths are remembered. */
const maxDownOwners = 64

/** When a probe fails, up to this many more addresses of the same owner are probed in parallel. */
const maxExtraProbes = 2

/**
 * The interval between routine broadcast probes is `broadcastMs` per alive member, and at least
 * `minBroadcastMs`. That keeps the broadcast rate on the segment independent of the cluster size.
 */
const broadcastMs = 1000
const minBroadcastMs = 6000

/**
 * Detects owners that are alive in gossip but unreachable for clients, for example because a filter drops
 * their ARP replies.
 *
 * Each node probes the addresses for which it is the standby, one at a time:
 *
 * 1. The routine probe is a unicast ARP or NDP request. Occasionally a broadcast is sent instead, which also
 * reveals foreign devices that use the address.
 * 2. If probes fail, the monitor checks more addresses of the owner, and requests indirect probes from third
 * nodes, as SWIM does.
 * 3. If the failure persists, the monitor reports a `silent` or `misdirected` fault. For silent addresses,
 * the monitor and the third nodes send their results to the owner.
 * 4. The owner decides: once two nodes agree, it gives itself the lowest priority for the addresses
 * (`OwnerResponder`), and the normal election moves them.
 *
 * A monitor never takes an address itself, so a wrong conclusion cannot cause a split brain. It judges an owner
 * only on a path that has worked before, and only while gossip considers both nodes healthy.
 */
export class OwnerMonitor implements Disposable {
  readonly #options: OwnerMonitorOptions
  readonly #targets: ProbeSchedule
  readonly #prober: ArpProber
  readonly #channel: MonitorChannel
  readonly #indirectProbers: IndirectProbers
  readonly #faults: OwnerFaults
  readonly #owners = new Map<string, MonitoredOwner>()
  /** When probes began to fail, for targets whose owner has not confirmed that it announces the address. */
  readonly #unconfirmedSince = new WeakMap<ProbeTarget, number>()
  /** The address of the latest probe for a conflict, unless a peer has released it since. */
  #probedForConflict: string | undefined
  #nextBroadcastAt = 0
  #isProbing = false
  #isClosed = false
  #cancel: (() => void) | undefined

  constructor(options: OwnerMonitorOptions) {
    this.#options = options
    const { node, clock, random, membership, isReader, resolve, onQuery, faults, diagnoser } = options
    this.#targets = new ProbeSchedule(random)
    this.#indirectProbers = new IndirectProbers(clock, random)
    this.#faults = new OwnerFaults({ node, clock, faults, diagnoser })
    this.#channel = new MonitorChannel({
      node,
      clock,
      membership,
      isReader,
      onQuery,
      onProbeRequest: request => void this.#probeIndirectly(request),
      onProbeResult: result => this.#handleResult(result),
    })
    this.#prober = new ArpProber({
      clock,
      resolve,
      queryOwner: (...query) => this.#channel.queryOwner(...query),
    })
  }

  /** Sets the addresses for which this node is the standby. The list is empty while this node is paused. */
  setStandbyAddresses(standbyAddresses: readonly StandbyAddress[]): void {
    const { clock, membership } = this.#options
    this.#targets.update(standbyAddresses, clock.now())
    this.#faults.retain(owned => this.#targets.has(owned))
    const alive = membership.alive()
    const isAlive = (name: string): boolean => alive?.has(name) === true
    // The paths to an owner outlast its failure, or a port that fails as the owner returns would never have worked.
    const down = [...this.#owners.keys()].filter(name => !isAlive(name))
    for (const name of down.slice(0, -maxDownOwners)) this.#owners.delete(name)
    this.#indirectProbers.retain(isAlive)
    this.#schedule()
  }

  /** Resolves the conflicts of VIPs that a peer has released. */
  peerReleased(addresses: readonly string[]): void {
    for (const address of addresses) {
      this.#faults.resolveConflict(address)
      if (address === this.#probedForConflict) this.#probedForConflict = undefined
    }
  }

  #schedule(): void {
    this.#cancel?.()
    const { dueAt } = this.#targets
    const { clock } = this.#options
    const isDue = dueAt !== undefined && !this.#isProbing && !this.#isClosed
    this.#cancel = isDue ? clock.after(dueAt - clock.now(), () => void this.#probeNext()) : undefined
  }

  /** Probes one address at a time, so that many failing owners cause no burst of traffic. */
  async #probeNext(): Promise<void> {
    const target = this.#targets.next(this.#options.clock.now())
    this.#isProbing = true
    if (target && this.#canJudge(target.owner)) await this.#check(target)
    else if (target) this.#unconfirmedSince.delete(target)
    this.#isProbing = false
    this.#schedule()
  }

  /** False for a suspect owner, which gossip is already probing, and while this node is isolated or paused. */
  #canJudge(name: string): boolean {
    const { membership } = this.#options
    const member = membership.members().find(candidate => candidate.name === name)
    return member?.liveness === 'alive' && membership.standing() === 'confirmed' && !this.#isClosed
  }

  #ownerNamed(name: string): MonitoredOwner {
    const owner = this.#owners.get(name) ?? new MonitoredOwner(name)
    this.#owners.set(name, owner)
    return owner
  }

  async #check(target: ProbeTarget): Promise<void> {
    const { address, standby } = target
    const interfaces = this.#options.probeInterfaces(standby.advertisement, target.interfaces)
    if (interfaces.length === 0) return
    const owner = this.#ownerNamed(target.owner)
    if (owner.paths(interfaces).length === 0) await this.#prober.discoverPaths(owner, address, interfaces)
    const path = this.#faults.pathFor(address) ?? owner.nextPath(interfaces)
    if (!path) {
      // The owner may be on another segment, so its silence is no failure yet.
      if (owner.macs?.size) this.#options.onNeverReplied?.(owner.name, address)
      return
    }
    const now = this.#options.clock.now()
    // The common case: one unicast request succeeds.
    const isReported = this.#faults.unansweredOf(owner.name).includes(address)
    const isBroadcastTurn =
      !owner.answersBroadcasts || now >= this.#nextBroadcastAt || this.#faults.hasConflict(address)
    if (!isReported && !isBroadcastTurn && (await this.#prober.answersUnicast(address, path))) {
      this.#refreshIndirectProbers(target, owner, path)
      return
    }
    if (isBroadcastTurn) this.#nextBroadcastAt = now + this.#broadcastPauseMs()
    // The failure is already reported, so only check for recovery.
    if (this.#faults.isRecentlyConfirmed(address)) {
      if (await this.#prober.answersBoth(owner, address, path)) this.#recovered(target)
      return
    }
    // The full probe, with retries and indirect probes.
    let others: readonly Promise<TargetResult>[] = []
    const probed = await this.#prober.probe(owner, address, path, () => {
      others = this.#suspect(target, owner, path)
    })
    const result = { target, state: this.#conclude(target, path, probed) }
    if (result.state !== 'heard')
      this.#reportToOwner(target, owner, path, [result, ...(await Promise.all(others))])
    else if (isBroadcastTurn) await this.#checkConflict(target, owner, path)
  }

  async #checkConflict(target: ProbeTarget, owner: MonitoredOwner, path: Path): Promise<void> {
    this.#probedForConflict = target.address
    const conflict = await this.#prober.findConflict(owner, target.address, path)
    // The reply may come from a peer that has released the VIP during the probe.
    if (this.#probedForConflict !== target.address) return

    if (conflict && this.#targets.has(target))
      await this.#faults.setConflict(target, path.interface, conflict.mac)
  }

  /** Handles a first failure: probes more addresses of the owner, and requests indirect probes from third nodes. */
  #suspect(target: ProbeTarget, owner: MonitoredOwner, path: Path): readonly Promise<TargetResult>[] {
    const others = this.#similar(target).slice(0, maxExtraProbes)
    const addresses = [target, ...others].map(({ address }) => address)
    for (const probed of [target, ...others]) this.#faults.setReachableFrom(probed, undefined)
    for (const node of this.#indirectProbers.confirmers(owner.name, this.#candidates(target)))
      this.#requestIndirectProbe(node, owner, addresses, path, true)
    return others.map(async other => {
      const probed = await this.#prober.probe(owner, other.address, path, () => {})
      return { target: other, state: this.#conclude(other, path, probed) }
    })
  }

  #candidates({ owner, standby }: ProbeTarget): readonly string[] {
    const { node, indirectCandidates } = this.#options
    return indirectCandidates(standby.advertisement.services).filter(name => name !== owner && name !== node)
  }

  #requestIndirectProbe(
    node: string,
    owner: MonitoredOwner,
    addresses: readonly string[],
    { mac }: Path,
    doubt: boolean,
  ): void {
    void this.#channel.send(node, { kind: 'listen', owner: owner.name, addresses, macs: [mac], doubt })
  }

  /** Reports or resolves the fault of a target. Returns `unknown` if a failure may have another explanation. */
  #conclude(target: ProbeTarget, path: Path, { state, isConfirmed }: ProbeResult): ProbeResult['state'] {
    const { owner, since } = target
    if (state === 'unknown' || !this.#targets.has(target) || !this.#canJudge(owner)) return 'unknown'
    if (state === 'heard') {
      this.#recovered(target)
      return state
    }
    const now = this.#options.clock.now()
    const silentSince = this.#unconfirmedSince.get(target) ?? now
    if (!isConfirmed) this.#unconfirmedSince.set(target, silentSince)
    if (now - since < settledMs || (!isConfirmed && now - silentSince < unconfirmedMs)) {
      this.#targets.prioritize(target, now)
      return 'unknown'
    }
    if (state === 'misdirected') this.#faults.reportMisdirected(target, path)
    else this.#faults.reportSilent(target, path, this.#faults.reachableFrom(target))
    return state
  }

  #recovered(target: ProbeTarget): void {
    this.#unconfirmedSince.delete(target)
    const failedInterface = this.#faults.pathFor(target.address)?.interface
    this.#faults.recovered(target)
    const silent = new Set(this.#faults.unansweredOf(target.owner))
    if (silent.size === 0) return
    const now = this.#options.clock.now()
    for (const other of this.#targets.of(target.owner)) {
      if (!silent.has(other.address)) continue
      this.#targets.prioritize(other, now)
      // Addresses that failed on the same link have probably recovered too. Probing each of them first could take minutes.
      if (this.#faults.pathFor(other.address)?.interface === failedInterface) this.#faults.recovered(other)
    }
  }

  /**
   * Sends the probe results to the owner. If several addresses are silent and none is answered, also reports
   * the owner's similar addresses as silent without probing them.
   */
  #reportToOwner(
    target: ProbeTarget,
    owner: MonitoredOwner,
    path: Path,
    results: readonly TargetResult[],
  ): void {
    const addressesIn = (state: ProbeResult['state']): readonly string[] =>
      results.flatMap(result => (result.state === state ? [result.target.address] : []))
    const [heard, silent] = [addressesIn('heard'), addressesIn('silent')]
    if (silent.length === 0) return
    // If broadcasts have never been answered, the network probably filters them, and a failover would not
    // help.
    if (owner.answersBroadcasts)
      void this.#channel.send(owner.name, { kind: 'result', owner: owner.name, heard, silent })
    if (silent.length === 1 || heard.length > 0) return
    for (const other of this.#similar(target))
      if (!silent.includes(other.address))
        this.#faults.reportSilent(other, path, this.#faults.reachableFrom(target))
  }

  /** Returns the owner's other targets with the same address family, on the same links. A path says nothing about other links. */
  #similar(target: ProbeTarget): readonly ProbeTarget[] {
    const { address, owner } = target
    const linksOf = ({ standby, interfaces }: ProbeTarget): string =>
      String(this.#options.probeInterfaces(standby.advertisement, interfaces))
    const links = linksOf(target)
    return this.#targets
      .of(owner)
      .filter(
        other =>
          other.address !== address &&
          familyOf(other.address) === familyOf(address) &&
          linksOf(other) === links,
      )
  }

  /** Occasionally requests an indirect probe of a healthy owner; see `IndirectProbers`. */
  #refreshIndirectProbers(target: ProbeTarget, owner: MonitoredOwner, path: Path): void {
    const node = this.#indirectProbers.next(owner.name, () => this.#candidates(target))
    if (node !== undefined) this.#requestIndirectProbe(node, owner, [target.address], path, false)
  }

  #broadcastPauseMs(): number {
    return Math.max(minBroadcastMs, (this.#options.membership.alive()?.size ?? 0) * broadcastMs)
  }

  /** Runs an indirect probe on behalf of another node. */
  async #probeIndirectly(request: Received<'listen'>): Promise<void> {
    const { from, owner: name, addresses, macs, doubt } = request
    const [first] = addresses
    if (first === undefined || !this.#canJudge(name)) return
    const owner = this.#ownerNamed(name)
    const pathTo = (): Path | undefined => owner.paths('all').find(({ mac }) => macs.includes(mac))
    if (!pathTo()) await this.#prober.probePaths(owner, first, 'all', macs)
    const path = pathTo()
    if (!path) return
    const states = await Promise.all(
      addresses.map(async address => {
        if (doubt) return (await this.#prober.probe(owner, address, path, () => {})).state
        return (await this.#prober.answersBoth(owner, address, path)) ? 'heard' : 'unknown'
      }),
    )
    if (!this.#canJudge(name)) return
    const addressesIn = (state: ProbeResult['state']): readonly string[] =>
      addresses.filter((_, i) => states[i] === state)
    const silent = owner.answersBroadcasts ? addressesIn('silent') : []
    const result = { kind: 'result', owner: name, heard: addressesIn('heard'), silent } as const
    void this.#channel.send(from, result)
    if (doubt) void this.#channel.send(name, result)
  }

  #handleResult(result: Received<'result'>): void {
    const { from, owner, heard } = result
    if (owner === this.#options.node) {
      this.#options.onFailureReport(result)
      return
    }
    if (heard.length > 0) this.#indirectProbers.recordSuccess(owner, from)
    for (const address of heard)
      if (this.#targets.has({ address, owner })) this.#faults.setReachableFrom({ address, owner }, from)
  }

  [Symbol.dispose](): void {
    this.#isClosed = true
    this.#cancel?.()
  }
}
