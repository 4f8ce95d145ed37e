import type { Membership } from '@carillon/runtime'
import { markUrgent, parseRecord, type UnknownRecord } from '@carillon/runtime/unstable'

/**
 * The topics of messages between speakers, each with its maximum message size in bytes.
 *
 * Messages are JSON objects with the topic in the field `says`. The first three topics predate that field,
 * and are identified by a field named after the topic. Register new topics here.
 *
 * Sticky ownership claims are not a topic: they use a `ClusterChannel`, which a program can replace.
 */
export const topics = {
  /** Request and response for an election config: `speaker/election/election-config-message.ts`. */
  view: 64 << 20,
  /** ARP and NDP monitoring of address owners: `speaker/inputs/owner-checks/monitor-message.ts`. */
  witness: 4096,
  /** The faults of addresses that a node has detected, pushed to every speaker: `speaker/fault-message.ts`. */
  faults: 1 << 20,
  /** A VIP for which the receiver has never replied to the sender: `speaker/inputs/owner-checks/neighbour-vote.ts`. */
  neverReplied: 4096,
  /** Request and response for a probe of the neighbours that an owner cannot reach: `speaker/inputs/owner-checks/neighbour-vote.ts`. */
  neighboursSilent: 4096,
  neighbourReplies: 4096,
  /** VIPs that the sender has released to the receiver: `speaker/announcers/overlaps.ts`. */
  released: 4096,
  /** When the sender last claimed VIPs that the receiver now owns: `speaker/announcers/external-claim-order.ts`. */
  claimed: 16 << 20,
  /** Request and response for the age of a process: `speaker/announcers/peer-restarts.ts`. */
  uptimeRequest: 4096,
  uptime: 4096,
  /** The addresses that a speaker really announces: `speaker/reports/outcomes/outcome-message.ts`. */
  outcomes: 16 << 20,
  /** The hash buckets in which a node has connections, for direct server return. Handled in `@carillon/host`. */
  claims: 16 << 20,
  /** Request and response for a probe of the API server or of kube-proxy. Handled in `@carillon/kubernetes`. */
  probeRequest: 4096,
  probeResult: 4096,
  /** Whether the sender and the receiver have ever run kube-proxy. Handled in `@carillon/kubernetes`. */
  kubeProxyHistory: 4096,
  /** Request and response for what a node without the API server should announce. Handled in `@carillon/kubernetes`. */
  adviceRequest: 16 << 20,
  advice: 16 << 20,
  /** Request and response for a node's state, shown on the dashboard. Handled in `@carillon/speaker`. */
  ask: 65_536,
  report: 65_536,
  /** Request and response for the current state of a few routes, for `status` and `explain`. Handled in `@carillon/speaker`. */
  failing: 65_536,
  failures: 65_536,
} as const

/** The topic of a message between speakers. */
export type Topic = keyof typeof topics

type Receiver = Pick<Membership, 'receive'>
type Handler = (message: UnknownRecord) => void

const isTopic = (name: unknown): name is Topic => typeof name === 'string' && Object.hasOwn(topics, name)

/** These messages have no `says`: a field with the topic's name identifies them. */
const fieldTopics = ['view', 'witness', 'faults'] as const satisfies readonly Topic[]
type FieldTopic = (typeof fieldTopics)[number]

const topicOf = (message: UnknownRecord): Topic | undefined =>
  isTopic(message.says) ? message.says : fieldTopics.find(topic => message[topic] !== undefined)

const dispatchers = new WeakMap<Receiver, SpeakerMessages>()

/** Parses each message from another speaker once, and dispatches it to the handlers of its topic. */
export class SpeakerMessages {
  readonly #handlers = new Map<Topic, Handler[]>()

  private constructor(receiver: Receiver) {
    receiver.receive?.(bytes => this.#receive(bytes))
  }

  /** Returns the dispatcher of a receiver, creating it on first use. */
  static of(receiver: Receiver): SpeakerMessages {
    let messages = dispatchers.get(receiver)
    if (!messages) {
      messages = new SpeakerMessages(receiver)
      dispatchers.set(receiver, messages)
    }
    return messages
  }

  /** Calls `handle` with each message of a topic. The handler must validate all other fields. */
  on(topic: Topic, handle: Handler): void {
    this.#handlers.set(topic, [...(this.#handlers.get(topic) ?? []), handle])
  }

  #receive(bytes: Uint8Array): void {
    // Only JSON objects (`{`) are parsed. Sticky ownership claims, which are JSON arrays, arrive here too.
    const message = bytes[0] === 0x7b ? parseRecord(bytes) : undefined
    const topic = message && topicOf(message)
    if (!topic || bytes.length > topics[topic]) return
    for (const handle of this.#handlers.get(topic) ?? []) handle(message)
  }
}

/** A message with its topic. */
type Message =
  | { readonly says: Topic }
  | { readonly [topic in FieldTopic]: { readonly [field in topic]: unknown } }[FieldTopic]

/** Encodes a message for sending to another speaker. It never waits for a program's own messages. */
export const encodeMessage = <Sent extends Message>(message: Sent): Uint8Array =>
  markUrgent(new TextEncoder().encode(JSON.stringify(message)))
