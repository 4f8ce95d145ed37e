import type { NodeReport } from '@carillon/core/unstable'
import { SpeakerMessages } from '@carillon/core/unstable'
import type { Clock, Metrics } from '@carillon/runtime'
import type { UnknownRecord } from '@carillon/runtime/unstable'
import { encodeReportMessage, limitReport, readReportMessage } from './report-message.ts'

/** Carries messages between speakers, by gossip. */
export interface ReportChannel {
  /** Sends to every member, best effort. */
  broadcast(message: Uint8Array): void
  /** Sends to one member. */
  sendTo(node: string, message: Uint8Array): Promise<void>
  receive(handle: (message: Uint8Array) => void): void
}

/** A report and its time of arrival. */
export interface Received {
  readonly report: NodeReport
  readonly at: Date
}

export interface ReportsOptions {
  readonly node: string
  /** Absent without gossip. */
  readonly channel: ReportChannel | undefined
  readonly clock: Clock
  readonly metrics: Metrics
  /** Makes the report of this node. */
  readonly own: () => NodeReport
}

/** Minimum interval between two responses to the same node, in milliseconds. */
const responseIntervalMs = 400

/** Maximum number of nodes to track. */
const maxNodes = 5000

/** Collects the reports of all nodes, and responds to the polls of other speakers. */
export class Reports {
  readonly #options: ReportsOptions
  readonly #received = new Map<string, Received>()
  readonly #respondedAt = new Map<string, number>()

  constructor(options: ReportsOptions) {
    this.#options = options
    const { channel, metrics } = options
    const messages = metrics.counter(
      'carillon_page_words_total',
      'Messages between speakers for the dashboard',
      ['says'],
    )
    if (!channel) return
    const receive = (message: UnknownRecord): void => {
      const received = readReportMessage(message)
      if (!received || received.node === options.node) return
      messages.inc({ says: received.says })
      if (received.says === 'ask') this.#respond(received.node)
      else this.#store(received.node, received.report)
    }
    SpeakerMessages.of(channel).on('ask', receive)
    SpeakerMessages.of(channel).on('report', receive)
  }

  /** Requests reports from all members. Responses may be missing. */
  poll(): void {
    const { node, own, channel } = this.#options
    this.#store(node, own())
    channel?.broadcast(encodeReportMessage({ says: 'ask', node }))
  }

  /** The last report of a node. */
  of(node: string): Received | undefined {
    return this.#received.get(node)
  }

  clear(): void {
    this.#received.clear()
  }

  #store(node: string, report: NodeReport): void {
    if (this.#received.size < maxNodes || this.#received.has(node))
      this.#received.set(node, { report, at: this.#options.clock.date() })
  }

  #respond(sender: string): void {
    const { node, own, channel, clock } = this.#options
    const now = clock.now()
    const last = this.#respondedAt.get(sender)
    if (last !== undefined && now - last < responseIntervalMs) return
    if (this.#respondedAt.size >= maxNodes) this.#respondedAt.clear()
    this.#respondedAt.set(sender, now)
    // Fails silently if the sender is unreachable or not a member.
    void channel?.sendTo(sender, encodeReportMessage({ says: 'report', node, report: limitReport(own()) }))
  }
}
