import type { BfdProfile } from '@carillon/model'
import type { Link, Logger } from '@carillon/runtime'
import { definedFields } from '@carillon/runtime/unstable'
import { isOnLink } from '../local/on-link.ts'
import type { PeerSettings } from '../speaker/peer.ts'
import type { BfdObserver, BfdWatch, BfdWatcher, BfdWatchStatus } from './bfd-watch.ts'

interface PeerBfdContext {
  readonly log: Logger
  links(): readonly Link[]
  /** Absent: there is no BFD. */
  readonly watch: BfdWatcher | undefined
}

/** The BFD session with a peer, while it has a BFD profile. */
export class PeerBfd {
  readonly #peer: PeerSettings
  readonly #context: PeerBfdContext
  readonly #observer: BfdObserver
  #session: BfdWatch | undefined

  constructor(peer: PeerSettings, context: PeerBfdContext, observer: BfdObserver) {
    this.#peer = peer
    this.#context = context
    this.#observer = observer
  }

  /** Replaces the BFD session with a session for this address and profile. Without a profile, only closes the old session. */
  open(address: string, profile: BfdProfile | undefined): void {
    const former = this.#session
    this.#session = profile && this.#watch(address, profile)
    // Close the old handle last: if only the profile changed, both handles share one BFD session, which stays
    // up.
    former?.close()
  }

  #watch(address: string, profile: BfdProfile): BfdWatch | undefined {
    const { interface: device, vrf, sourceAddress, internal, multiHop } = this.#peer
    const { watch, links, log } = this.#context
    const target = {
      peer: address,
      ...definedFields({ local: sourceAddress, device: device ?? vrf, vrf }),
      // As FRR: an iBGP peer on a connected subnet is watched over a single hop.
      multihop: multiHop || (internal && device === undefined && !isOnLink(address, links())),
      profile,
    }
    try {
      return watch?.(target, this.#observer)
    } catch (error) {
      log.error({ err: error }, 'cannot open a BFD session with the peer')
      return undefined
    }
  }

  status(): BfdWatchStatus | undefined {
    return this.#session?.status()
  }

  close(): void {
    this.#session?.close()
  }
}
