import type { Check } from '@carillon/host'
import { defaultTiming, kernelLoopback } from '@carillon/host/unstable'
import type { AnnouncerContext } from '@carillon/model'
import type { TermLease } from '@carillon/runtime'
import { platformOf, sleep } from '@carillon/runtime/unstable'
import { fenceTerm } from '../term-fence.ts'
import type { SpeakerNode } from './open-node.ts'

/** The part of a `Group` with a quorum that grants the leases. */
export interface LeaseGroup {
  readonly quorum:
    | { readonly needed: number; readonly missingVoters: readonly string[]; readonly ready: boolean }
    | undefined
  lead(
    task: string,
    run: (term: { readonly signal: AbortSignal; readonly lease: TermLease | undefined }) => Promise<void>,
    options: { readonly sticky: boolean },
  ): () => Promise<void>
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
const pollMs = 50

/** No VIP has this address, so testing the fence disturbs none. */
const testAddress = '127.77.0.1'

/**
 * The leased VIPs of a node. The speakers elect an owner as for any VIP, and only that node bids for the lease. It holds the VIP
 * while it has the lease, and the kernel enforces the lease. So a wrong election can delay a failover, but cannot cause two holders.
 */
export class VipLeases {
  /** The leased VIPs whose lease this node does not have; see `SpeakerOptions.barred`. */
  readonly barred: Set<string> = new Set()
  readonly #context: AnnouncerContext
  readonly #mark: number
  readonly #vips = new Map<string, LeasedVip>()
  #running: { readonly node: SpeakerNode; readonly group: LeaseGroup; readonly leaseMs: number } | undefined
  #fenceTest: { readonly at: number; readonly failure: Promise<string | undefined> } | undefined
  #cancel: (() => void) | undefined

  /** @param mark identifies the fences of this node on its host */
  constructor(context: AnnouncerContext, mark: number) {
    this.#context = context
    this.#mark = mark
  }

  /** All VIPs that need a lease. */
  get addresses(): readonly string[] {
    return [...this.#vips.keys()]
  }

  get #loopback() {
    return platformOf(this.#context.network)?.loopback ?? kernelLoopback()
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
  replace(addresses: readonly string[]): () => void {
    for (const address of addresses.filter(each => !this.#vips.has(each))) {
      this.#vips.set(address, { electedAt: 0, closed: Promise.resolve() })
      this.barred.add(address)
    }
    this.#running?.node.speaker.replan()
    return () => {
      for (const [address, vip] of this.#vips) if (!addresses.includes(address)) void this.#drop(address, vip)
    }
  }

  async #drop(address: string, vip: LeasedVip): Promise<void> {
    this.#vips.delete(address)
    await this.#withdraw(vip)
    if (!this.#vips.has(address)) this.barred.delete(address)
    this.#running?.node.speaker.faults.resolve(address, 'failed', this)
    this.#running?.node.speaker.replan()
  }

  async #withdraw(vip: LeasedVip): Promise<void> {
    await vip.withdraw?.()
    await vip.closed
  }

  /** Call once the node has started. */
  follow(node: SpeakerNode, group: LeaseGroup, leaseMs: number): void {
    this.#running = { node, group, leaseMs }
    node.speaker.events.on('plan:changed', () => this.#bid())
    this.#bid()
    this.#report()
  }

  #bid(): void {
    if (!this.#running) return
    const { node, group } = this.#running
    const { speaker } = node
    for (const [address, vip] of this.#vips) {
      const isElected = speaker.plan?.addresses.get(address)?.node === speaker.node
      if (isElected === (vip.withdraw !== undefined)) continue
      if (isElected) {
        vip.electedAt = this.#context.clock.now()
        vip.withdraw = this.#campaign(group, address, vip, node)
      } else void vip.withdraw?.()
    }
  }

  /** The result clears `vip.withdraw` once the task has stopped, because a group takes no second bid for a task before that. */
  #campaign(group: LeaseGroup, address: string, vip: LeasedVip, node: SpeakerNode): () => Promise<void> {
    const withdraw = group.lead(`vip ${address}`, term => this.#hold(address, vip, node, term), {
      sticky: true,
    })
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

  async #hold(
    address: string,
    vip: LeasedVip,
    node: SpeakerNode,
    { signal, lease }: Parameters<Parameters<LeaseGroup['lead']>[1]>[0],
  ): Promise<void> {
    const { speaker, delivery } = node
    const { clock } = this.#context
    await vip.closed
    if (!lease || signal.aborted) return
    const isOnHost = speaker.links.some(({ addresses }) => addresses.some(own => own.address === address))
    if (isOnHost && !delivery?.isSetUp(address))
      throw new Error(`another program has added ${address} to this host, where it would outlast the lease`)
    const open = () => this.#loopback.fence([address], this.#mark)
    const fence = await fenceTerm(
      { signal, lease },
      [address],
      open,
      this.#context,
      node.refusalReporter(),
    ).catch((error: Error) => {
      this.#fenceTest = { at: clock.now(), failure: Promise.resolve(error.message) }
      throw error
    })
    // If the previous holder has failed on the clients' side of a partition, only a voter's return shows that it has healed.
    const unwatch = lease.watch(event => {
      if (event === 'reachable') for (const announcer of speaker.announcers) announcer.reannounce?.()
    })
    if (!signal.aborted) {
      this.barred.delete(address)
      speaker.faults.resolve(address, 'failed', this)
      speaker.replan()
      await new Promise(resolve => signal.addEventListener('abort', resolve))
    }
    unwatch()
    this.barred.add(address)
    vip.electedAt = clock.now()
    speaker.replan()
    // The closed fence lets the next holder begin. It must stay for as long as the VIP is on this host.
    const remove = async (): Promise<void> => {
      do await sleep(clock, pollMs)
      while (delivery?.isSetUp(address))
      await fence[Symbol.asyncDispose]()
    }
    vip.closed = remove()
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
    const advice = lacksQuorum
      ? 'start the missing voters, and open their ports for the lease'
      : `see the log of ${name}`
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
