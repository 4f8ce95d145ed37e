import type { Transport } from '../transport.ts'
import { diffText } from './text-patch.ts'

/** Largest response that is sent by UDP. */
const maxDatagramBytes = 1000
/** Number of served versions that are kept as the base of a patch. */
const maxVersions = 4

/** An encoded document with its digest. */
export interface DocumentVersion {
  readonly text: string
  readonly digest: number
}

type Response = Readonly<Record<string, unknown>>

/**
 * Serves this member's document. A request is `{ wants, has }`, where `has` is the digest of the requester's
 * cached version. The response is `{ document }`, or `{ patch, base, digest }` if that version is still known and
 * the patch fits into a datagram.
 */
export class DocumentServer {
  readonly #transport: Transport
  /** The versions that were served, by digest, oldest first. */
  readonly #versions = new Map<unknown, string>()
  /** Patches to the newest version, by the digest of their base. Undefined if no patch fits into a datagram. */
  readonly #patches = new Map<unknown, Response | undefined>()
  #digest: number | undefined

  constructor(transport: Transport, localDocument: () => DocumentVersion) {
    this.#transport = transport
    transport.onFrame(({ from, wants, has }) => {
      if (wants !== undefined) this.#respond(from, localDocument(), has)
      return wants !== undefined
    })
  }

  /** Best effort: the requester retries. */
  #respond(member: string, current: DocumentVersion, base: unknown): void {
    const transport = this.#transport
    if (current.digest !== this.#digest) this.#addVersion(current)
    const patch = this.#patchFrom(base, current)
    const response = patch ?? { document: current.text }
    // Prefer UDP: many members on one host can open only few TCP connections to each other.
    if (patch || this.#fitsDatagram(response)) transport.sendDatagram(member, response)
    else transport.send(member, JSON.stringify({ from: transport.name, ...response })).catch(() => {})
  }

  #addVersion({ digest, text }: DocumentVersion): void {
    this.#digest = digest
    this.#patches.clear()
    this.#versions.delete(digest)
    this.#versions.set(digest, text)
    if (this.#versions.size > maxVersions) this.#versions.delete(this.#versions.keys().next().value)
  }

  #patchFrom(base: unknown, { text, digest }: DocumentVersion): Response | undefined {
    const before = this.#versions.get(base)
    if (before !== undefined && !this.#patches.has(base)) {
      const response = { patch: diffText(before, text), base, digest }
      this.#patches.set(base, response.patch && this.#fitsDatagram(response) ? response : undefined)
    }
    return this.#patches.get(base)
  }

  #fitsDatagram(response: Response): boolean {
    return Buffer.byteLength(JSON.stringify({ from: this.#transport.name, ...response })) <= maxDatagramBytes
  }
}
