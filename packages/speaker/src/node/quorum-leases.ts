import { isDeepStrictEqual } from 'node:util'
import { type LeasedVips, missingVotersAdvice } from '@carillon/core/unstable'
import type { Check, HostHealth } from '@carillon/host'
import {
  defaultTiming,
  kernelLoopback,
  LeasedAddresses,
  leasedVipCheck,
  type TermStore,
} from '@carillon/host/unstable'
import type { AnnouncerContext } from '@carillon/model'
import type { Gauge, TermLease } from '@carillon/runtime'
import { platformOf, sleep } from '@carillon/runtime/unstable'
import { fenceTerm } from '../term-fence.ts'
import { LeasedVipSessions } from './leased-vip-sessions.ts'
import type { SpeakerNode } from './open-node.ts'

/** The part of a `Group` with a quorum that grants the leases. */
export interface QuorumGroup {
  readonly quorum:
    | { readonly needed: number; readonly missingVoters: readonly string[]; readonly ready: boolean }
    | undefined
  lead(
    task: string,
    run: (term: Term) => Promise<void>,
    options: { readonly sticky: boolean; readonly isElected: boolean },
  ): () => Promise<void>
  /** The node that leads a task. */
  leader(task: string): string | undefined
  onLeaderChanged(listener: () => void): void
}

interface Term {
  readonly signal: AbortSignal
  readonly token: number
  readonly lease: TermLease | undefined
}

/** The parts of a started node that its leases need. */
export interface QuorumLeaseParts {
  readonly node: SpeakerNode
  readonly health: Pick<HostHealth, 'refresh' | 'isFailing'>
  readonly group: QuorumGroup
  readonly voters: readonly string[]
  readonly leaseMs: number
}

interface LeasedVip {
  /** Set while this node is a candidate for the lease. */
  withdraw?: (() => Promise<void>) | undefined
  electedAt: number
  /** Resolves when the fence of the last term is gone. */
  closed: Promise<unknown>
}

/** How often the reason for a missing lease is updated, and a fence that the kernel has refused is tried again. */
const reportMs = 500
const recheckMs = 10_000
/** A lease that the previous holder has to give up first takes this long at most, beyond its own duration. */
const graceMs = 1000
const resetMs = 50

/** No VIP has this address, so testing the fence disturbs none. */
const testAddress = '127.77.0.1'

const taskOf = (address: string): string => `vip ${address}`

/**
 * The leased VIPs of a node. The speakers elect an owner as for any VIP, and only that node bids for the lease. It holds the VIP
 * while it has the lease, and the kernel enforces the lease. So a wrong election can delay a failover, but cannot cause two holders.
 */
export class QuorumLeases {
  /** The leased VIPs whose lease this node does not have; see `SpeakerOptions.barred`. */
  readonly barred: Set<string> = new Set()
  /** Pass it to the node as `accept.leased`. */
  readonly addresses: LeasedAddresses
  readonly #context: AnnouncerContext
  readonly #mark: number
  readonly #vips = new Map<string, LeasedVip>()
  readonly #sessions: LeasedVipSessions
  readonly #voterGauge: Gauge
  /** Includes the VIPs that this node may not hold. */
  #allAddresses: readonly string[] = []
  #state: LeasedVips | undefined
  #running: QuorumLeaseParts | undefined
  #fenceTest: { readonly at: number; readonly failure: Promise<string | undefined> } | undefined
  #cancel: (() => void) | undefined

  /** @param mark identifies the fences of this node on its host */
  constructor(context: AnnouncerContext, mark: number, terms: TermStore) {
    this.#context = context
    this.#mark = mark
    this.addresses = new LeasedAddresses(context.clock)
    this.#sessions = new LeasedVipSessions(terms, context.clock, address =>
      this.#loopback.resetConnections?.([address]),
    )
    this.#voterGauge = context.metrics.gauge(
      'carillon_quorum_voters',
      'The voters of the leases that answer this node, that do not, and that a lease needs',
      ['state'],
    )
  }

  /** See `SpeakerOptions.leasedVips`. */
  get state(): LeasedVips | undefined {
    return this.#state
  }

  get #loopback() {
    return platformOf(this.#context.network)?.loopback ?? kernelLoopback()
  }

  /** The form of a check that guards a leased VIP. */
  adapt(check: Check, address: string): Check {
    const own = { ...check, address, ...(check.id !== undefined && { id: `leased ${address} ${check.id}` }) }
    if (check.hasOwnTiming) return own
    return leasedVipCheck(own, this.#context.clock, () => this.#otherCandidate(address) !== undefined)
  }

  /** Another node that is elected for a VIP, or could be. */
  #otherCandidate(address: string): string | undefined {
    const { plan, node } = this.#running?.node.speaker ?? {}
    const owner = plan?.addresses.get(address)?.node
    return owner === node ? plan?.standbyFor(address) : owner
  }

  /** A strict check that fails on a host that cannot enforce a lease, so that such a host is never elected. */
  checkFor(address: string): Check {
    return {
      ...defaultTiming(1),
      id: `lease ${address}`,
      address,
      isStrict: true,
      ask: () => this.#testFence(),
    }
  }

  async #testFence(): Promise<string | undefined> {
    const now = this.#context.clock.now()
    const last = this.#fenceTest
    const isDue = !last || (now - last.at > recheckMs && (await last.failure) !== undefined)
    const test = async (): Promise<void> => {
      const fence = this.#loopback.fence([testAddress], this.#mark)
      await fence.set({ timeoutMs: 0, notAfter: 0 }).finally(() => fence.remove().catch(() => {}))
    }
    const describe = ({ message }: Error): string =>
      `cannot enforce a lease, which needs nftables: ${message}`
    if (isDue && last === this.#fenceTest)
      this.#fenceTest = { at: now, failure: test().then(() => undefined, describe) }
    return this.#fenceTest?.failure
  }

  /** Makes these VIPs need a lease. The returned function ends that for all others. The VIPs change in between. */
  replace(
    addresses: readonly string[],
    allAddresses: readonly string[] = addresses,
  ): (isRead: Promise<unknown>) => void {
    this.#allAddresses = allAddresses
    for (const address of addresses.filter(each => !this.#vips.has(each))) {
      this.#vips.set(address, { electedAt: 0, closed: Promise.resolve() })
      this.barred.add(address)
    }
    this.#updateAddresses()
    this.#updateState()
    this.#running?.node.speaker.replan()
    return isRead => {
      for (const [address, vip] of this.#vips)
        if (!addresses.includes(address)) void this.#drop(address, vip, isRead)
    }
  }

  #updateAddresses(): void {
    this.addresses.set([...new Set([...this.#vips.keys(), ...this.barred])])
  }

  async #drop(address: string, vip: LeasedVip, isRead: Promise<unknown>): Promise<void> {
    this.#vips.delete(address)
    await this.#withdraw(vip)
    await this.#sessions.reset(address)
    // An outdated or frozen plan still has the VIP, and would announce it without a lease.
    await isRead
    if (!this.#running) return
    if (!this.#vips.has(address)) this.barred.delete(address)
    this.#updateAddresses()
    this.#running?.node.speaker.faults.resolve(address, 'failed', this)
    this.#running?.node.speaker.replan()
  }

  async #withdraw(vip: LeasedVip): Promise<void> {
    await vip.withdraw?.()
    await vip.closed
  }

  /** Call once the node has started. */
  follow(parts: QuorumLeaseParts): void {
    this.#running = parts
    parts.node.speaker.events.on('plan:changed', () => this.#bid())
    parts.group.onLeaderChanged(() => this.#updateState())
    this.#bid()
    this.#report()
  }

  #updateState(): void {
    if (!this.#running) return
    const { node, group, voters } = this.#running
    const { needed = 0, missingVoters: missing = [] } = group.quorum ?? {}
    const present = voters.filter(voter => !missing.includes(voter))
    const addresses = new Set(this.#allAddresses)
    const holders = new Map<string, string>()
    for (const address of addresses) {
      const holder = group.leader(taskOf(address))
      if (holder !== undefined) holders.set(address, holder)
      if (holder !== undefined && holder !== node.speaker.node) void this.#sessions.onOtherTerm(address)
    }
    const state = { addresses, holders, needed, present, missing }
    if (isDeepStrictEqual(state, this.#state)) return

    this.#state = state
    this.#voterGauge.set(present.length, { state: 'present' })
    this.#voterGauge.set(missing.length, { state: 'missing' })
    this.#voterGauge.set(needed, { state: 'needed' })
    node.speaker.replan()
  }

  #bid(): void {
    const parts = this.#running
    if (!parts) return
    const { speaker } = parts.node
    for (const [address, vip] of this.#vips) {
      const isElected = speaker.plan?.addresses.get(address)?.node === speaker.node
      if (isElected === (vip.withdraw !== undefined)) continue
      if (isElected) {
        vip.electedAt = this.#context.clock.now()
        vip.withdraw = this.#campaign(address, vip, parts)
      } else void vip.withdraw?.()
    }
  }

  /** The result clears `vip.withdraw` once the task has stopped, because a group takes no second bid for a task before that. */
  #campaign(address: string, vip: LeasedVip, parts: QuorumLeaseParts): () => Promise<void> {
    const hold = (term: Term): Promise<void> => this.#hold(address, vip, parts, term)
    const withdraw = parts.group.lead(taskOf(address), hold, { sticky: true, isElected: true })
    let stopped: Promise<void> | undefined
    return () => {
      // The abort plans again, which must not happen inside a plan's listener.
      stopped ??= Promise.resolve()
        .then(withdraw)
        .then(() => {
          vip.withdraw = undefined
          this.#bid()
        })
      return stopped
    }
  }

  /** Whether the sessions wait for another term of this host. Otherwise a reset tells their clients to reconnect. */
  #keepsSessions(address: string, { node: { speaker }, health }: QuorumLeaseParts): boolean {
    const owner = speaker.plan?.addresses.get(address)?.node ?? speaker.node
    // A node that shuts down is still the owner in its own plan.
    const isHandover = this.#running
      ? owner !== speaker.node
      : speaker.plan?.standbyFor(address) !== undefined
    const keeps = !isHandover && !health.isFailing(address)
    if (!keeps) this.#sessions.forget(address)
    return keeps
  }

  async #hold(
    address: string,
    vip: LeasedVip,
    parts: QuorumLeaseParts,
    { signal, token, lease }: Term,
  ): Promise<void> {
    const { node, health, leaseMs } = parts
    const { speaker, delivery } = node
    const { clock } = this.#context
    // The election may rest on a result from before a pause of this host.
    await Promise.all([vip.closed, health.refresh(address)])
    speaker.replan()
    // A node that is no longer elected withdraws.
    if (!lease || signal.aborted || speaker.plan?.addresses.get(address)?.node !== speaker.node) return
    const isOnHost = speaker.links.some(({ addresses }) => addresses.some(own => own.address === address))
    if (isOnHost && !delivery?.isSetUp(address))
      throw new Error(`another program has added ${address} to this host, where it would outlast the lease`)
    await this.#sessions.beginTerm(address, token, lease, leaseMs)

    const refuse = (error: Error): never => {
      this.#fenceTest = { at: clock.now(), failure: Promise.resolve(error.message) }
      throw error
    }
    let onUnfenced = (_: Error): void => {}
    const ended = new Promise<Error | undefined>(resolve => {
      onUnfenced = resolve
      signal.addEventListener('abort', () => resolve(undefined))
    })
    const open = () => this.#loopback.fence([address], this.#mark, () => this.#keepsSessions(address, parts))
    const term = { signal, lease, onUnfenced }
    const fence = await fenceTerm(term, [address], open, this.#context, node.refusalReporter()).catch(refuse)
    // If the previous holder has failed on the clients' side of a partition, only a voter's return shows that it has healed.
    const unwatch = lease.watch(event => {
      if (event === 'reachable') for (const announcer of speaker.announcers) announcer.reannounce?.()
    })
    let failure: Error | undefined
    if (!signal.aborted) {
      this.barred.delete(address)
      speaker.faults.resolve(address, 'failed', this)
      speaker.replan()
      failure = await ended
    }
    unwatch()
    this.barred.add(address)
    vip.electedAt = clock.now()
    speaker.replan()
    // The closed fence lets the next holder begin. It must stay for as long as the VIP is on this host.
    const remove = async (): Promise<void> => {
      await fence.close().catch(() => {})
      // The resets of the fence need their source address.
      await sleep(clock, resetMs)
      await this.addresses.evict([address])
      await fence[Symbol.asyncDispose]()
    }
    vip.closed = remove()
    if (!failure) return
    // Without a fence, the next holder may begin only once the VIP is off this host.
    await vip.closed
    refuse(new Error(`cannot enforce the lease of ${address}: ${failure.message}`))
  }

  #report(): void {
    if (!this.#running) return
    const { node, group, leaseMs } = this.#running
    const { faults, node: name } = node.speaker
    const { clock } = this.#context
    const { ready = false, needed, missingVoters = [] } = group.quorum ?? {}
    const lacksQuorum = !ready && missingVoters.length > 0
    const cause = lacksQuorum
      ? `no quorum of ${needed} voters; missing voters: ${missingVoters.join(', ')}`
      : 'the voters have not granted the lease'
    const advice = lacksQuorum ? missingVotersAdvice : `see the log of ${name}`
    this.#updateState()
    for (const [address, { withdraw, electedAt }] of this.#vips) {
      const isOverdue =
        withdraw && this.barred.has(address) && (lacksQuorum || clock.now() - electedAt > leaseMs + graceMs)
      const message = `node "${name}" has no lease for ${address}: ${cause}`
      if (isOverdue) faults.report({ address, code: 'failed', node: name, message, advice }, this)
      else faults.resolve(address, 'failed', this)
    }
    this.#cancel = clock.after(reportMs, () => this.#report())
  }

  /** Gives up all leases. Resolves when the fences are closed and removed. */
  async close(): Promise<void> {
    this.#running = undefined
    this.#cancel?.()
    await Promise.all(Array.from(this.#vips.values(), vip => this.#withdraw(vip)))
  }
}
