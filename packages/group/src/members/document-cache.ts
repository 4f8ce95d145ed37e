import { isDeepStrictEqual } from 'node:util'
import type { Clock } from '@carillon/runtime'
import { backOffMs } from '@carillon/runtime/unstable'
import type { Transport } from '../transport.ts'
import { decodeDocument, emptyDocument, type MemberDocument } from './document.ts'
import type { DocumentVersion } from './document-server.ts'
import { applyPatch } from './text-patch.ts'
import { digestOf } from './version-info.ts'

/** Retry delay for a document request. Doubles with each attempt, up to `maxRetryMs`. */
const firstRetryMs = 250
const maxRetryMs = 4000
/** At this many attempts, a member counts as settled even without its document. */
const attemptsUntilSettled = 3

/** What this member knows about the document of one peer. */
interface Peer {
  readonly name: string
  /** The digest in the peer's metadata; 0 if the peer has no document. */
  digest: number
  cached?: MemberDocument & DocumentVersion
  /** Set while the cached document does not match `digest`. */
  fetch?: { readonly attempts: number; readonly cancel: () => void } | undefined
}

interface DocumentCacheOptions {
  readonly transport: Transport
  readonly clock: Clock
  /** Called when a member's document arrives, or when its fetch reaches `attemptsUntilSettled`. */
  readonly changed: (member: string) => void
}

/**
 * Fetches and caches the documents of other members; see `DocumentServer`. A request is repeated until the cached
 * document matches the gossiped digest, so packet loss and join order do not matter.
 */
export class DocumentCache {
  readonly #options: DocumentCacheOptions
  readonly #peers = new Map<string, Peer>()
  #isStopped = false

  constructor(options: DocumentCacheOptions) {
    this.#options = options
    options.transport.onFrame(({ from, document, patch, base, digest }) => {
      if (typeof document !== 'string' && patch === undefined) return false
      const peer = this.#peers.get(from)
      if (peer && typeof document === 'string') this.#receive(peer, document, digestOf(document))
      else if (peer?.cached && peer.cached.digest === base) {
        const text = applyPatch(peer.cached.text, patch)
        if (text !== undefined && digestOf(text) === digest) this.#receive(peer, text, digest)
      }
      return true
    })
  }

  /** A member's cached document. May be stale while a newer version is being fetched. */
  of(member: string): MemberDocument {
    const peer = this.#peers.get(member)
    return peer?.cached && peer.digest !== 0 ? peer.cached : emptyDocument
  }

  /** Whether a member's document is up to date, or has been requested `attemptsUntilSettled` times without success. */
  isSettled(member: string): boolean {
    const fetch = this.#peers.get(member)?.fetch
    return !fetch || fetch.attempts >= attemptsUntilSettled
  }

  /** Records the digest in a peer's metadata, and fetches the document unless it is cached. */
  track(member: string, digest: number): void {
    const peer = this.#peers.get(member) ?? { name: member, digest: 0 }
    this.#peers.set(member, peer)
    if (peer.digest === digest) return
    peer.digest = digest
    // The response to the pending request may already be outdated.
    if (peer.fetch && isMissing(peer)) this.#sendRequest(peer)
    this.#updateFetch(peer)
  }

  /** Evicts the document of a member that is down. */
  forget(member: string): void {
    this.#peers.get(member)?.fetch?.cancel()
    this.#peers.delete(member)
  }

  stop(): void {
    this.#isStopped = true
    for (const member of this.#peers.keys()) this.forget(member)
  }

  #updateFetch(peer: Peer): void {
    if (!isMissing(peer)) {
      peer.fetch?.cancel()
      peer.fetch = undefined
    } else if (!peer.fetch && !this.#isStopped) this.#fetch(peer, 1)
  }

  #fetch(peer: Peer, attempts: number): void {
    const { clock, changed } = this.#options
    this.#sendRequest(peer)
    const cancel = clock.after(backOffMs({ firstMs: firstRetryMs, maxMs: maxRetryMs }, attempts), () => {
      this.#fetch(peer, attempts + 1)
      if (attempts + 1 === attemptsUntilSettled) changed(peer.name)
    })
    peer.fetch = { attempts, cancel }
  }

  #sendRequest({ name, cached }: Peer): void {
    this.#options.transport.sendDatagram(name, { wants: 'document', has: cached?.digest })
  }

  #receive(peer: Peer, text: string, digest: number): void {
    if (peer.cached?.digest === digest) return
    const { data, claims } = decodeDocument(text)
    const before = peer.cached?.data
    // Keep the identity of unchanged data: `MemberWatch` detects changes by reference.
    peer.cached = { text, digest, data: isDeepStrictEqual(data, before) ? before : data, claims }
    this.#updateFetch(peer)
    this.#options.changed(peer.name)
  }
}

const isMissing = ({ digest, cached }: Peer): boolean => digest !== 0 && cached?.digest !== digest
