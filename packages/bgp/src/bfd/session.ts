import { EventEmitter } from 'eventemitter3'
import type { BfdSettings } from './options.ts'
import type { BfdDown, BfdStatus } from './status.ts'

/** Events of a session. */
export interface BfdSessionEvents {
  /** The session is up. */
  'session:up': (status: BfdStatus) => void
  /** The session was up, and went down. */
  'session:down': (down: BfdDown) => void
  /** The status changed, ignoring counters and the echo round-trip time. Emitted after `session:up` or `session:down`. */
  'session:changed': (status: BfdStatus) => void
}

/** The shared session to which a handle delegates. */
export interface SessionOwner {
  status(): BfdStatus
  change(profile: Partial<BfdSettings> | undefined): void
  release(session: BfdSession): Promise<void>
}

/** A handle of a BFD session, made by `Bfd.session`. */
export class BfdSession extends EventEmitter<BfdSessionEvents> implements AsyncDisposable {
  /** This object itself, for consistency with components that expose an `events` emitter. */
  readonly events: this = this
  readonly #owner: SessionOwner
  #closing: Promise<void> | undefined

  /** @internal */
  constructor(owner: SessionOwner) {
    super()
    this.#owner = owner
  }

  /** The current status. */
  status(): BfdStatus {
    return this.#owner.status()
  }

  /**
   * Changes the profile. The session stays up: new intervals are negotiated by a poll sequence (RFC 5880
   * section 6.8.3). Throws `BAD_BFD_OPTIONS`.
   */
  change(profile: Partial<BfdSettings> | undefined): void {
    if (this.#closing === undefined) this.#owner.change(profile)
  }

  /** Signals AdminDown to the peer, and ends the session within a second. No event follows. */
  close(): Promise<void> {
    this.#closing ??= this.#owner.release(this)
    return this.#closing
  }

  /** As `close`. */
  async [Symbol.asyncDispose](): Promise<void> {
    await this.close()
  }
}
