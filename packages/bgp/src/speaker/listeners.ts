import type { Clock, Logger, Network, Stream } from '@carillon/runtime'
import type { Session } from '../session/session.ts'
import { Listener } from './listener.ts'
import { type ConnectingPeer, type KeyConflict, listenerKeys } from './listener-keys.ts'

/** Where peers may connect. */
export interface ListenOptions {
  /** @default '::', every address of this host, IPv4 included */
  readonly address?: string
  /** @default 179 */
  readonly port?: number
}

const listenDefaults = { address: '::', port: 179 }

interface ListenersOptions {
  readonly network: Network
  readonly clock: Clock
  readonly log: Logger
  /** If undefined, listen only while a peer is passive. */
  readonly listen: ListenOptions | undefined
  sessions(): Iterable<Session>
  /** Called for each connection that no session takes. */
  refused(): void
}

/** The listeners of a speaker: one for each VRF from which peers may connect, including the default VRF. */
export class Listeners implements AsyncDisposable {
  readonly #options: ListenersOptions
  /** Keyed by VRF name; the empty string is the default VRF. */
  readonly #listeners = new Map<string, Listener>()

  constructor(options: ListenersOptions) {
    this.#options = options
  }

  async [Symbol.asyncDispose](): Promise<void> {
    const listeners = [...this.#listeners.values()]
    this.#listeners.clear()
    await Promise.all(listeners.map(listener => listener[Symbol.asyncDispose]()))
  }

  /** Opens and closes listeners as the sessions need them, and sets the TCP-MD5 keys of each. */
  update(): void {
    const wanted = new Map<string, ConnectingPeer[]>()
    for (const { peer, address } of this.#options.sessions()) {
      if (!this.#options.listen && !peer.passive) continue
      const device = peer.vrf ?? ''
      const candidates = wanted.get(device) ?? []
      if (address !== undefined) candidates.push({ peer, address })
      wanted.set(device, candidates)
    }
    for (const [device, listener] of this.#listeners) {
      if (wanted.has(device)) continue
      this.#listeners.delete(device)
      void listener[Symbol.asyncDispose]()
    }
    const conflictByPeer = new Map<string, KeyConflict>()
    for (const [device, candidates] of wanted) {
      const { keys, conflicts } = listenerKeys(candidates)
      for (const conflict of conflicts) conflictByPeer.set(conflict.rejected, conflict)
      const known = this.#listeners.get(device)
      const listener = known ?? this.#addListener(device)
      listener.setMd5Keys(keys)
      if (!known) void listener.open()
    }
    for (const session of this.#options.sessions())
      session.setMd5KeyConflict(conflictByPeer.get(session.name))
  }

  #addListener(device: string): Listener {
    const { network, clock, log, refused, listen } = this.#options
    const accept = (stream: Stream): boolean => this.#accept(stream, device)
    const context = { network, clock, log, refused, accept }
    const { address = listenDefaults.address, port = listenDefaults.port } = listen ?? {}
    const listener = new Listener(context, { address, port: Number(port) }, device || undefined)
    this.#listeners.set(device, listener)
    return listener
  }

  #accept(stream: Stream, device: string): boolean {
    const [address, zone] = stream.remote.address.split('%')
    for (const session of this.#options.sessions()) {
      const { peer } = session
      if (session.address !== address || (peer.vrf ?? '') !== device) continue
      if (peer.interface !== undefined && zone !== undefined && peer.interface !== zone) continue
      // One router may have several sessions with us, each to another of our addresses.
      if (peer.sourceAddress !== undefined && peer.sourceAddress !== stream.local.address) continue
      if (session.accept(stream)) return true
    }
    return false
  }
}
