import { arp, ndp } from '@carillon/arp'
import { LeasedAddresses } from '@carillon/host/unstable'
import type { AnnouncerFactory } from '@carillon/model'
import { CarillonError, type TermLease } from '@carillon/runtime'
import { type Environment, expectOption } from './environment.ts'

import type { SpeakerNode } from './node/open-node.ts'
import type { NodeOptions } from './node/options.ts'
import { withStallDetection } from './node/stall-detection.ts'
import { fenceTerm, type LeasedTerm } from './term-fence.ts'

/** The term that `Group.lead` passes to its task. */
export interface HolderTerm {
  readonly signal: AbortSignal
  readonly lease?: TermLease | undefined
}

/** Local programs reach the next holder only once the address has left lo. */
const lifetimeSeconds = 3

/** If the previous holder has failed on the clients' side of a partition, no member returns when that heals. */
const refreshMs = 5000

export const refreshingAnnouncers = (): readonly AnnouncerFactory[] => [
  arp({ refreshMs }),
  ndp({ refreshMs }),
]

/** Ties a node of `holdAddress` to a term. */
export class LeasedVipHolder {
  readonly #term: LeasedTerm
  readonly #addresses: readonly string[]
  #hasServed = false
  #ended: (() => void) | undefined

  /** Throws a `TypeError` unless the term has a lease, and `TERM_ENDED` if it has ended. */
  constructor(term: HolderTerm, addresses: readonly string[]) {
    expectOption(term?.signal instanceof AbortSignal, 'term', 'the argument of a task of group.lead', term)
    const { signal, lease } = term
    if (!lease) throw new TypeError('term has no lease: join the group with the option quorum or leases')
    this.#term = { signal, lease, onUnfenced: () => this.#ended?.() }
    this.#addresses = addresses
    this.throwIfEnded()
  }

  throwIfEnded(): void {
    const { signal, lease } = this.#term
    const [address] = this.#addresses
    if (lease.remainingMs() === 0 || signal.aborted)
      throw new CarillonError(
        'TERM_ENDED',
        `cannot hold ${address}: the term has ended`,
        { address },
        { cause: signal.reason },
      )
  }

  /** The options that make a node stop serving without its main thread. */
  nodeOptions(environment: Environment): Required<Pick<NodeOptions, 'accept' | 'announcers'>> {
    const addresses = this.#addresses
    const leased = new LeasedAddresses(environment.clock)
    leased.set(addresses)
    return {
      announcers: environment.announcers.map(create => withStallDetection(create, 0)),
      accept: {
        how: 'local',
        lifetimeSeconds,
        leased,
        openFence: report => async (loopback, mark) => {
          const open = () => loopback.fence(addresses, mark)
          const fence = await fenceTerm(this.#term, addresses, open, environment, report)
          const endSessions = async (): Promise<void> => {
            // A holder that failed to start may have found another program's address, and its connections.
            if (!this.#hasServed) return
            // Not every kernel can destroy sockets. Their clients then get a reset from the next holder.
            await leased.resetConnections(addresses, loopback, fence.close).catch(() => {})
            await leased.evict(addresses)
          }
          return { ...fence, endSessions }
        },
      },
    }
  }

  /** Announces again when a member returns, and calls `ended` with the end of the term or of its fence. Returns a function that stops both. */
  follow({ speaker }: SpeakerNode, ended: () => void): () => void {
    const { signal, lease } = this.#term
    this.#hasServed = true
    this.#ended = ended
    signal.addEventListener('abort', ended)
    const unwatch = lease.watch(event => {
      if (event === 'reachable') for (const announcer of speaker.announcers) announcer.reannounce?.()
    })
    return () => {
      signal.removeEventListener('abort', ended)
      unwatch()
    }
  }
}
