import { encodeMessage, hasSign, SpeakerMessages } from '@carillon/core/unstable'
import type { Plan } from '@carillon/model'
import type { Clock, Membership } from '@carillon/runtime'
import { sameList, type UnknownRecord } from '@carillon/runtime/unstable'
import type { KubernetesSource } from '../source/kubernetes-source.ts'
import { type Advice, adviserFor } from './advice.ts'

export interface PeerAdviceOptions {
  readonly node: string
  readonly clock: Clock
  readonly membership: Pick<Membership, 'alive' | 'send' | 'receive'>
  readonly source: Pick<KubernetesSource, 'current' | 'status'>
  readonly plan: () => Plan | undefined
  /** Called after each response. */
  readonly changed: () => void
}

const intervalMs = 1000

const isAdvice = (value: unknown): value is Advice =>
  value === 'announce' || value === 'keep' || value === 'release'

/** Requests advice while this node is stale, and advises stale peers. MetalLB's speakers never respond. */
export class PeerAdvice {
  readonly #options: PeerAdviceOptions
  /** The latest advice on each VIP that is still in question. */
  #advice = new Map<string, Advice | undefined>()
  #request = { id: 0, addresses: [] as readonly string[], at: Number.NEGATIVE_INFINITY, isAnswered: true }
  /** Selects the peer. One peer advises for as long as it responds, because the data of two may differ. */
  #turn = 0

  constructor(options: PeerAdviceOptions) {
    this.#options = options
    const messages = SpeakerMessages.of(options.membership)
    messages.on('adviceRequest', request => this.#respond(request))
    messages.on('advice', response => this.#receive(response))
  }

  /** Undefined until a peer has responded. */
  on(address: string): Advice | undefined {
    return this.#advice.get(address)
  }

  /** Sets the VIPs in question, and forgets the advice on all others. Call it at least once a second. */
  request(addresses: readonly string[]): void {
    const { node, clock, membership } = this.#options
    const last = this.#request
    if (sameList(addresses, last.addresses) && clock.now() - last.at < intervalMs) return

    const id = last.id + 1
    this.#request = { id, addresses, at: clock.now(), isAnswered: false }
    this.#advice = new Map(addresses.map(address => [address, this.#advice.get(address)]))
    if (addresses.length === 0) return

    if (!last.isAnswered) this.#turn++
    const peers = [...(this.#options.plan()?.nodes.values() ?? [])].filter(
      peer => peer.alive && peer.name !== node,
    )
    const current = peers.filter(peer => !hasSign(peer, 'apiServer'))
    // The sign outlasts the outage, so a peer that has it may be able to respond.
    const advisers = current.length > 0 ? current : peers
    const peer = advisers[this.#turn % advisers.length]
    if (peer) void membership.send?.(peer.name, encodeMessage({ says: 'adviceRequest', node, id, addresses }))
  }

  #receive({ id, advice }: UnknownRecord): void {
    if (id !== this.#request.id || !Array.isArray(advice) || !advice.every(isAdvice)) return
    this.#request.isAnswered = true
    this.#advice = new Map(this.#request.addresses.map((address, i) => [address, advice[i]]))
    this.#options.changed()
  }

  #respond({ node, id, addresses }: UnknownRecord): void {
    const { membership, source } = this.#options
    const plan = this.#options.plan()
    if (typeof node !== 'string' || !Array.isArray(addresses)) return
    if (!plan?.nodes.get(node)?.alive || source.status().failingSince !== undefined) return

    const advice = addresses.map(adviserFor(node, plan, source.current()))
    void membership.send?.(node, encodeMessage({ says: 'advice', id, advice }))
  }
}
