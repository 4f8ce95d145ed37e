import { formatEndpoint, type Logger, type MembershipState } from '@carillon/runtime'
import { coalesce } from '@carillon/runtime/unstable'
import type { Delegate } from './delegate.ts'
import type { GossipEvents } from './gossip-events.ts'
import type { GuardedEmitter } from './guarded-emitter.ts'
import { info } from './swim/member-info.ts'
import { endpointOf, type NodeAddress } from './swim/node-address.ts'
import type { SwimEvent } from './swim/swim.ts'

const eventNames = {
  join: 'member:join',
  update: 'member:update',
  suspect: 'member:suspect',
  leave: 'member:leave',
  dead: 'member:dead',
} as const

const stateWarnings = {
  paused: 'this process was paused, so peers may have taken over from it',
  isolated: 'this node is isolated: no peer responds',
} as const

interface NotifierOptions {
  readonly emitter: GuardedEmitter<GossipEvents>
  /** This node's name. */
  readonly name: string
  readonly delegate: Delegate
  readonly log: Logger
}

/** Emits the events of a member. */
export class Notifier {
  readonly #options: NotifierOptions
  readonly #pending = new Set<'membership:changed' | 'meta:changed'>()
  #closed = false

  constructor(options: NotifierOptions) {
    this.#options = options
  }

  close(): void {
    this.#closed = true
  }

  userMessage(payload: Uint8Array): void {
    const { delegate, log } = this.#options
    try {
      delegate.userMessage?.(payload)
    } catch (error) {
      log.error({ err: error }, 'a gossip event listener threw an error')
    }
    this.#options.emitter.emit('user:message', payload)
  }

  memberChanged({ type, member, other, silentMs }: SwimEvent): void {
    const memberInfo = info(member)
    if (type === 'conflict') {
      this.#options.emitter.emit(
        'member:conflict',
        memberInfo,
        other ? formatEndpoint(endpointOf(other)) : '',
      )
      return
    }
    if (type !== 'update' && type !== 'suspect') this.#pending.add('membership:changed')
    const hasNewMeta = type === 'update' || (type === 'join' && member.meta.length > 0)
    if (hasNewMeta && member.name !== this.#options.name) this.#pending.add('meta:changed')
    if (this.#pending.size > 0) this.#flush()
    this.#options.emitter.emit(
      eventNames[type],
      silentMs === undefined ? memberInfo : { ...memberInfo, silentMs },
    )
  }

  /** Reports the address of the host that won this node's name, or undefined when this node has regained the name. */
  nameChanged(other: NodeAddress | undefined): void {
    if (other) this.#options.emitter.emit('name:taken', formatEndpoint(endpointOf(other)))
    else this.#options.emitter.emit('name:free')
  }

  stateChanged(standing: MembershipState): void {
    const { log } = this.#options
    if (standing === 'confirmed') log.info({ standing }, 'a peer confirmed that this node is alive')
    else log.warn({ standing }, stateWarnings[standing])
    this.#options.emitter.emit('standing:changed', standing)
  }

  stalled(stallTimeoutMs: number): void {
    this.#options.log.error(
      { stallTimeoutMs },
      'the main thread was blocked for longer than stallTimeoutMs, so this member left; rejoining',
    )
    this.#options.emitter.emit('stalled')
  }

  refuted(): void {
    this.#options.emitter.emit('refuted')
  }

  /** Failures come in bursts. All changes of one packet become one event, without a timer's delay. */
  readonly #flush = coalesce(() => {
    const events = (['membership:changed', 'meta:changed'] as const).filter(name =>
      this.#pending.delete(name),
    )
    if (!this.#closed) for (const name of events) this.#options.emitter.emit(name)
  })
}
