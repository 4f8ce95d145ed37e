import type { Plan, Snapshot } from '@carillon/model'
import { CarillonError } from '@carillon/runtime'
import { sleep } from '@carillon/runtime/unstable'
import type { TrackedConnection } from '@carillon/sockets/unstable'
import { toHostError } from '../../host-error.ts'
import { type RunNft, runNft } from '../../nft/run-nft.ts'
import type { KernelRefusal } from '../../refusals/kernel-refusal.ts'
import type { DeliveryBackend } from '../delivery-backend.ts'
import { NftLoader } from '../nftables/nft-loader.ts'
import { counters, type ForwardingRules, forwardingRules } from '../nftables/rules.ts'
import type { SourceRangeOptions } from '../nftables/source-range-backend.ts'
import {
  type ServedAddress,
  servedAddresses,
  type Target,
  type TargetEndpoint,
  targetsOf,
  withoutFailed,
} from '../targets.ts'
import { EndpointWatch, type EndpointWatchOptions } from './endpoint-watch.ts'
import { type Firewall, firewallsIn, isOpen } from './firewall.ts'
import { missingSettings } from './forwarding-settings.ts'
import { staleEntryFilter } from './stale-conntrack.ts'

export interface ForwardOptions extends SourceRangeOptions {
  readonly node: string
  /** Deletes the matching conntrack entries, so that their next packet is translated by the current rules. */
  readonly deleteConnections: (isStale: (connection: TrackedConnection) => boolean) => Promise<unknown>
  /** Keeps open connections alive during a firewall reload. */
  readonly hold?: () => AsyncDisposable
  /** Creates the health check for an endpoint. Without it, all endpoints count as healthy. */
  readonly probe?: EndpointWatchOptions['probe'] | undefined
}

/** The netfilter hook of a connection: `forward` to another host, or `input` to a local process. */
type Hook = keyof typeof counters

const unknownFirewall = 'look for it with "nft list ruleset" and "iptables-legacy -S"'

const adviceOf = ({ forwardAdvice, portAdvice }: Firewall, hook: Hook, closed: readonly number[]): string =>
  hook === 'forward' ? forwardAdvice : closed.map(portAdvice).join('; ')

/** How long the rules stay at shutdown, for replies in flight. */
const lingerMs = 300

/**
 * Forwards connections to endpoints with nftables DNAT. Every host has the rules for all VIPs, so a failover
 * changes no rules.
 */
export class ForwardBackend implements DeliveryBackend {
  readonly via = 'nftables'
  readonly acceptsAll = true
  onChange: DeliveryBackend['onChange'] = () => {}
  readonly #options: ForwardOptions
  readonly #table: NftLoader
  readonly #load: RunNft
  readonly #endpoints: EndpointWatch | undefined
  #held: AsyncDisposable | undefined
  #addresses: readonly ServedAddress[] = []
  /** The VIPs that the rules in the kernel forward. */
  #forwarded: ReadonlySet<string> = new Set()
  #targets: readonly Target[] = []
  /** An error for each VIP that has unhealthy endpoints. */
  #failed: ReadonlyMap<string, CarillonError> = new Map()
  #rules: ForwardingRules | undefined
  /** The rules that the conntrack entries were last reconciled with. */
  #conntrackRules: ForwardingRules | undefined
  /** Why the last deletion of conntrack entries failed. */
  #conntrackError: CarillonError | undefined
  #sysctlError: CarillonError | undefined
  /** For each hook at which a host firewall drops connections, the message to report. */
  readonly #dropped = new Map<Hook, string>()
  #firewallError: CarillonError | undefined
  #keepsRules = false
  #counts: ReadonlyMap<string, number> = new Map()

  constructor(options: ForwardOptions) {
    this.#options = options
    const { clock, log, load = runNft, keeper, gossipPort, probe } = options
    this.#load = load
    const changed = (): void => this.#endpointsChanged()
    this.#endpoints = probe && new EndpointWatch({ clock, changed, probe })
    this.#table = new NftLoader({
      clock,
      log,
      gossipPort,
      run: load,
      ...(keeper && { keeper }),
      changed: isNew => {
        if (this.#table.state === 'loaded')
          this.#forwarded = new Set(this.#addresses.map(({ address }) => address))
        if (isNew) void this.#flushConntrack()
        this.#notify()
      },
      counted: packets => void this.#checkCounters(packets),
    })
  }

  /**
   * Leaves the rules of a crashed process in place until the first plan replaces them atomically: routers with graceful restart
   * are still sending traffic.
   */
  async start(): Promise<void> {
    await this.#table.checkAccess()
    this.#held = this.#options.hold?.()
  }

  get snapshot(): Snapshot {
    return this.#options.snapshot()
  }

  accept(): void {}

  keepRouted(): void {
    this.#keepsRules = true
  }

  /** Rebuilds the rules from the plan's addresses and the manifests' endpoints. */
  planned(plan: Plan): Promise<void> {
    const { snapshot, node } = this.#options
    this.#addresses = servedAddresses(plan)
    this.#targets = targetsOf(snapshot(), this.#addresses, node)
    this.#endpoints?.watch(this.#targets)
    return this.#replace()
  }

  #replace(): Promise<void> {
    const targets = withoutFailed(this.#targets, endpoint => this.isFailed(endpoint))
    const rules = forwardingRules(this.#options.snapshot(), this.#addresses, targets)
    const setting = missingSettings(rules.far)
    this.#rules = rules
    this.#sysctlError =
      setting === undefined
        ? undefined
        : new CarillonError('HOST_REFUSES', `endpoints on other hosts are unreachable: ${setting}`)
    return this.#table.replace(rules)
  }

  #endpointsChanged(): void {
    const { log } = this.#options
    const before = this.#failed
    const failed = new Map<string, CarillonError>()
    for (const { service, address, endpoints } of this.#targets) {
      const reasons = endpoints.flatMap(endpoint => this.#endpoints?.failureOf(endpoint) ?? [])
      if (reasons.length === 0) continue
      const message = `${reasons.length} of ${endpoints.length} endpoints of ${service} fail: ${reasons.join('; ')}`
      failed.set(address, new CarillonError('ENDPOINT_FAILS', message, { service, address }))
    }
    this.#failed = failed
    for (const [address, { message }] of failed)
      if (before.get(address)?.message !== message) log.warn({ address }, message)
    for (const address of before.keys())
      if (!failed.has(address)) log.info({ address }, 'all endpoints are healthy again')
    void this.#replace()
    this.#notify()
  }

  #notify(): void {
    this.onChange(this.#addresses.map(served => served.address))
  }

  /** Deletes the conntrack entries that were created under outdated rules. */
  async #flushConntrack(): Promise<void> {
    const rules = this.#rules
    if (this.#table.state !== 'loaded' || rules === undefined) return
    // The same rules were restored after another program removed them, so connections may have bypassed them.
    const isRestored = rules.text === this.#conntrackRules?.text
    const before = isRestored ? undefined : this.#conntrackRules?.destinations
    this.#conntrackRules = rules
    const outdated = staleEntryFilter(rules.destinations, before)
    if (!outdated) return
    const errorBefore = this.#conntrackError
    try {
      await this.#options.deleteConnections(outdated)
      this.#conntrackError = undefined
    } catch (error) {
      this.#conntrackError = toHostError(error)
      this.#options.log.warn(
        { err: error },
        'cannot delete stale conntrack entries; clients may stay on a removed endpoint',
      )
    }
    if (this.#conntrackError !== errorBefore) this.#notify()
  }

  /** Detects a blocking host firewall by comparing the counters before and after the filter chains. */
  async #checkCounters(packets: ReadonlyMap<string, number>): Promise<void> {
    const before = this.#counts
    this.#counts = packets
    const since = (name: string): number => (packets.get(name) ?? 0) - (before.get(name) ?? 0)
    for (const hook of ['forward', 'input'] as const) {
      const [asked, passed] = [since(counters[hook].asked), since(counters[hook].passed)]
      if (asked <= 0 || passed > 0 !== this.#dropped.has(hook)) continue
      const diagnosis = passed > 0 ? undefined : await this.#diagnoseFirewall(hook)
      if (diagnosis) this.#dropped.set(hook, diagnosis)
      else if (!this.#dropped.delete(hook)) continue
      const all = [...this.#dropped.values()].join('; ')
      this.#firewallError = all === '' ? undefined : new CarillonError('HOST_REFUSES', all)
      this.#notify()
    }
  }

  /**
   * Names the firewall that drops the connections, and the fix. Undefined if the ports are open, since the
   * firewall may block some clients on purpose.
   */
  async #diagnoseFirewall(hook: Hook): Promise<string | undefined> {
    const printed = await this.#load('list ruleset\n').catch(() => '')
    const [firewall] = firewallsIn(printed, hook)
    const closed = (this.#rules?.near ?? []).filter(port => !isOpen(printed, port))
    if (hook === 'input' && closed.length === 0) return undefined
    const where =
      hook === 'forward' ? 'endpoints on other hosts' : `port ${closed.join(' and ')} of this host`
    const advice = firewall ? adviceOf(firewall, hook, closed) : unknownFirewall
    const name = firewall?.name ?? 'a firewall of this host'
    return `${name} drops connections to ${where}: ${advice}`
  }

  stateOf(): 'pending' | 'accepted' | CarillonError {
    const { state } = this.#table
    return this.#sysctlError ?? this.#firewallError ?? (state === 'loaded' ? 'accepted' : state)
  }

  refusals(): readonly KernelRefusal[] {
    const { state } = this.#table
    const error = state instanceof CarillonError ? state : this.#conntrackError
    if (!error) return []
    const addresses = this.#addresses.map(({ address }) => address)
    return [{ feature: 'forwarding (--accept forward)', cause: error.message, addresses }]
  }

  isSetUp(address: string): boolean {
    return this.#forwarded.has(address)
  }

  isFailed(endpoint: TargetEndpoint): boolean {
    return this.#endpoints?.failureOf(endpoint) !== undefined
  }

  warningOf(address: string): CarillonError | undefined {
    return this.#failed.get(address)
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#endpoints?.[Symbol.dispose]()
    if (this.#keepsRules) await this.#table.stop()
    else {
      await sleep(this.#options.clock, lingerMs)
      await this.#table[Symbol.asyncDispose]()
    }
    await this.#held?.[Symbol.asyncDispose]()
  }
}
