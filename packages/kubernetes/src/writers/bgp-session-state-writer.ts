import type { BGPSessionStateStatus } from '@carillon/model'
import { resourceTypes } from '../client/resource-type.ts'
import { timestamp } from '../timestamp.ts'
import { digest, labelValue, namePart } from './labels.ts'
import type { ServiceStatusObjectsOptions } from './service-l2-status-writer.ts'
import { type StatusObject, StatusObjects } from './status-objects.ts'
import { Writer } from './writer.ts'

/** State of the session of this node with one peer. */
export interface BgpSession {
  /** Name of the BGPPeer. */
  readonly peer: string
  readonly peerAddress?: string
  readonly vrf?: string
  readonly bgpStatus: NonNullable<BGPSessionStateStatus['bgpStatus']>
  /** Absent without BFD. */
  readonly bfdStatus?: Exclude<BGPSessionStateStatus['bfdStatus'], 'N/A' | undefined>
  /** When it was established, or went down. */
  readonly since: Date
  /** Why it is not established. */
  readonly reason?: string
}

interface Published {
  readonly session: BgpSession
  readonly object: StatusObject
}

const same = (a: BgpSession, b: BgpSession): boolean =>
  a.peerAddress === b.peerAddress &&
  a.vrf === b.vrf &&
  a.bgpStatus === b.bgpStatus &&
  a.bfdStatus === b.bfdStatus &&
  a.reason === b.reason &&
  a.since.getTime() === b.since.getTime()

/** Publishes the BGP sessions of this node: a BGPSessionState for each, written every few seconds at most. */
export class BgpSessionStateWriter extends Writer {
  readonly #node: string
  readonly #objects: StatusObjects
  #published = new Map<string, Published>()

  constructor(options: ServiceStatusObjectsOptions) {
    const objects = new StatusObjects(options, {
      type: resourceTypes.bgpSessionStates,
      name: 'bgp-session-state',
      labelSelector: `carillon.io/node=${labelValue(options.node)}`,
      // The pattern of `#name`. The hash cannot be verified, as the label of a long peer name is truncated.
      isOwn: name => name.startsWith(`${namePart(options.node)}-`) && /-[0-9a-f]{8}$/.test(name),
      // A session that fails to establish changes state constantly.
      intervalMs: 5000,
    })
    super(objects)
    this.#node = options.node
    this.#objects = objects
  }

  /** Makes the objects of this node match these sessions. */
  reconcile(sessions: Iterable<BgpSession>): void {
    const published = new Map<string, Published>()
    for (const session of sessions) {
      const name = this.#name(session)
      const before = this.#published.get(name)
      published.set(name, before && same(before.session, session) ? before : this.#publish(session))
    }
    this.#published = published
    this.#objects.reconcile(new Map([...published].map(([name, { object }]) => [name, object])))
  }

  /** Readable, and unique for each node and peer. */
  #name({ peer }: BgpSession): string {
    return `${namePart(this.#node)}-${namePart(peer)}-${digest(this.#node, peer).slice(0, 8)}`
  }

  #publish(session: BgpSession): Published {
    const { peer, peerAddress, vrf, bgpStatus, bfdStatus, since, reason } = session
    const status: BGPSessionStateStatus = {
      node: this.#node,
      peer,
      ...(peerAddress === undefined ? {} : { peerAddress }),
      ...(vrf === undefined ? {} : { vrf }),
      bgpStatus,
      bfdStatus: bfdStatus ?? 'N/A',
      since: timestamp(since),
      ...(reason === undefined ? {} : { reason }),
    }
    const labels = { 'carillon.io/node': labelValue(this.#node), 'carillon.io/peer': labelValue(peer) }
    return { session, object: { labels, status: () => status } }
  }
}
