import { encodeNodeMetadata } from '@carillon/model/unstable'
import type { Member, Membership, MembershipEvents, MembershipState } from '@carillon/runtime'
import { EventEmitter } from 'eventemitter3'

const current = encodeNodeMetadata({ knows: '', unable: {}, without: {}, direct: true })

/** Members that share one view, and deliver messages to each other in memory. */
export class MemoryCluster {
  readonly liveness: Map<string, Member['liveness']> = new Map()
  readonly standings: Map<string, MembershipState> = new Map()
  /** Messages to these members fail. */
  readonly unreachable: Set<string> = new Set()
  /** The event emitter of each member. */
  readonly events: Map<string, Membership['events']> = new Map()
  readonly #handlers = new Map<string, (message: Uint8Array) => void>()

  /** The result of `DirectReturnOptions.speakers`. */
  speakers(): ReadonlyMap<string, boolean> {
    return new Map([...this.liveness].filter(([, is]) => is === 'alive').map(([name]) => [name, true]))
  }

  join(node: string): Membership {
    this.liveness.set(node, 'alive')
    const events = new EventEmitter<MembershipEvents>()
    this.events.set(node, events)
    return {
      events,
      members: () =>
        [...this.liveness].map(([name, liveness]) => ({
          name,
          liveness,
          address: '',
          meta: current,
        })),
      alive: () => new Set(this.speakers().keys()),
      standing: () => this.standings.get(node) ?? 'confirmed',
      receive: handle => void this.#handlers.set(node, handle),
      send: async (to, message) => {
        await Promise.resolve()
        if (this.unreachable.has(to)) return false
        this.#handlers.get(to)?.(message)
        return true
      },
    }
  }
}
