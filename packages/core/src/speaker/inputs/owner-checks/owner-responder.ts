import { parseAddressEntry, rangeOf, rangesHave } from '@carillon/model/unstable'
import { type Clock, familyOf, formatMac, type Link } from '@carillon/runtime'
import { type AnnouncerView, layer2Runner } from '../../feedback.ts'
import { rangeText } from '../eligibility/health-ranges.ts'
import { type FailureReport, FailureReports } from './failure-reports.ts'
import { maxListed, type Received } from './monitor-message.ts'
import { SuppressedAddresses } from './suppressed-addresses.ts'

export interface OwnerResponderOptions {
  readonly clock: Clock
  readonly runners: readonly AnnouncerView[]
  readonly links: () => readonly Link[]
  /** False while this node is starting, shutting down, paused or isolated. Missing replies are expected then. */
  readonly isSettled: () => boolean
  /** Whether all speakers honour per-address priorities. False alongside MetalLB speakers. */
  readonly canFailOver: () => boolean
  /** Called when `suppressed` has changed. */
  readonly changed: () => void
}

/** Time for the announcer's thread to send a broadcast, and for switches to learn this node's MAC address from it. */
const macLearningMs = 50

const wholeFamily = { 4: '0.0.0.0/0', 6: '::/0' } as const

/**
 * The owner's side of `OwnerMonitor`. Responds to queries from monitoring peers, and suppresses addresses for
 * which a quorum of peers gets no ARP or NDP reply, so that these addresses fail over.
 */
export class OwnerResponder implements Disposable {
  readonly #options: OwnerResponderOptions
  readonly #failureReports = new FailureReports()
  readonly #suppressed: SuppressedAddresses

  constructor(options: OwnerResponderOptions) {
    this.#options = options
    this.#suppressed = new SuppressedAddresses(options.clock, options.changed)
  }

  /** The address ranges for which this node temporarily has the lowest priority. */
  get suppressed(): ReadonlySet<string> {
    return this.#suppressed.ranges
  }

  /** Returns the interfaces on which this node announces an address. */
  #announcingLinks(address: string): readonly Link[] {
    const { runners, links, isSettled } = this.#options
    if (!isSettled()) return []
    const statuses = layer2Runner(runners, address)?.status()
    const status = statuses?.find(entry => entry.address === address && entry.state === 'announced')
    return links().filter(({ name }) => status?.via.includes(name))
  }

  /** Returns the MAC addresses that this node announces an address from, in response to a peer's query. */
  async handleQuery({ address, doubt }: Received<'inquiry'>): Promise<readonly string[]> {
    const interfaces = this.#announcingLinks(address).map(({ name }) => name)
    // A broadcast frame refreshes the MAC tables of all switches, which may already fix the problem.
    if (doubt && interfaces.length > 0)
      await layer2Runner(this.#options.runners, address)?.resolve({
        address,
        interfaces,
        waitMs: macLearningMs,
      })
    return [...new Set(this.#announcingLinks(address).map(({ mac }) => formatMac(mac)))].slice(0, maxListed)
  }

  /** Suppresses the addresses that a quorum confirms as silent, or their whole subnet if many are affected. */
  handleFailureReport(report: FailureReport): void {
    const { clock, canFailOver } = this.#options
    const { addresses, isSubnetWide } = this.#failureReports.add(report, clock.now())
    const silent = addresses.filter(address => this.#announcingLinks(address).length > 0)
    const [first] = silent
    if (first === undefined || !canFailOver()) return
    const isMany = isSubnetWide || this.suppressed.size + silent.length > maxListed
    this.#suppressed.add(isMany ? [this.#segmentOf(first)] : silent.map(address => `${address}-${address}`))
  }

  /** Returns the subnet of an address as a range, or the whole address family if no interface is on its subnet. */
  #segmentOf(address: string): string {
    const prefixes = this.#announcingLinks(address).flatMap(({ addresses }) =>
      addresses.map(entry => `${entry.address}/${entry.prefixLength}`),
    )
    const family = familyOf(address)
    const ranges = [...prefixes, wholeFamily[family]].map(entry => rangeOf(parseAddressEntry(entry)))
    const segment = ranges.find(range => rangesHave([range], address))
    return segment ? rangeText(segment) : ''
  }

  [Symbol.dispose](): void {
    this.#suppressed[Symbol.dispose]()
  }
}
