import { encodeMessage, SpeakerMessages } from '@carillon/core/unstable'
import type { Membership } from '@carillon/runtime'
import type { UnknownRecord } from '@carillon/runtime/unstable'

interface KubeProxyHistoryOptions {
  readonly node: string
  /** The UID of the Node, so that a new node does not inherit the history of its name. */
  readonly uid: string
  readonly membership: Pick<Membership, 'alive' | 'send' | 'receive'>
  /** Called when a peer whose kube-proxy works reports that this node had one before its speaker started. */
  readonly recalled: () => void
}

/** A node's history is kept by its neighbours in the sorted ring of members, whatever the cluster's size. */
const neighbourOffsets = [-2, -1, 1, 2]

/** MetalLB's speakers never reply. */
const maxAttempts = 3

/**
 * Knows whether this node has ever run kube-proxy, which distinguishes a dead kube-proxy from a node with
 * another service proxy. A speaker has no storage, so some peers remember that fact across its restarts.
 */
export class KubeProxyHistory {
  readonly #options: KubeProxyHistoryOptions
  /** The UIDs of the peers that have run kube-proxy, by name. */
  readonly #peerUids = new Map<string, string>()
  /** For each neighbour, how many more requests it gets unless it replies. */
  #attemptsLeft = new Map<string, number>()
  #answers = false
  #hasAnswered = false
  #hasRun = false

  constructor(options: KubeProxyHistoryOptions) {
    this.#options = options
    SpeakerMessages.of(options.membership).on('kubeProxyHistory', message => this.#receive(message))
  }

  /** Whether kube-proxy has answered this process. */
  get hasAnswered(): boolean {
    return this.#hasAnswered
  }

  get hasRun(): boolean {
    return this.#hasRun
  }

  /** Records a probe of the local kube-proxy, and repeats the unanswered requests. */
  record(answers: boolean): void {
    if (answers && !this.#answers) this.#attemptsLeft.clear()
    this.#answers = answers
    this.#hasAnswered ||= answers
    this.#hasRun ||= answers

    for (const peer of this.#attemptsLeft.keys()) this.#request(peer)
    this.updateNeighbours()
  }

  /** Exchanges the history with each new neighbour. */
  updateNeighbours(): void {
    const { node, membership } = this.#options
    const ring = [...(membership.alive() ?? [])].sort()
    const index = ring.indexOf(node)
    const neighbours = new Set(
      neighbourOffsets.flatMap(offset => ring.at((index + offset) % ring.length) ?? []),
    )
    neighbours.delete(node)

    const before = this.#attemptsLeft
    this.#attemptsLeft = new Map([...neighbours].map(peer => [peer, before.get(peer) ?? maxAttempts]))
    for (const peer of neighbours) if (!before.has(peer)) this.#request(peer)
  }

  #request(peer: string): void {
    const attemptsLeft = this.#attemptsLeft.get(peer) ?? 0
    if (attemptsLeft === 0) return
    this.#attemptsLeft.set(peer, attemptsLeft - 1)
    this.#send(peer, { wantsReply: true })
  }

  #send(peer: string, { wantsReply }: { readonly wantsReply: boolean }): void {
    const { node, uid, membership } = this.#options
    const message = encodeMessage({
      says: 'kubeProxyHistory',
      node,
      wantsReply,
      ...(this.#hasRun && { senderUid: uid }),
      // Only a node with a working kube-proxy reminds its peers, so a cluster that removes it forgets it.
      ...(this.#answers && { receiverUid: this.#peerUids.get(peer) }),
    })
    void membership.send?.(peer, message)
  }

  #receive({ node: peer, wantsReply, senderUid, receiverUid }: UnknownRecord): void {
    if (typeof peer !== 'string') return
    if (typeof senderUid === 'string') this.#peerUids.set(peer, senderUid)
    if (wantsReply === true) this.#send(peer, { wantsReply: false })
    else if (this.#attemptsLeft.has(peer)) this.#attemptsLeft.set(peer, 0)

    if (this.#hasRun || receiverUid !== this.#options.uid) return
    this.#hasRun = true
    // The other neighbours may have restarted too, so they get the history again.
    this.#attemptsLeft.clear()
    this.#options.recalled()
  }
}
