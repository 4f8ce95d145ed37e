import { encodeMessage, SpeakerMessages } from '@carillon/core/unstable'
import type { Clock, Membership } from '@carillon/runtime'
import { sleep, type UnknownRecord } from '@carillon/runtime/unstable'

/** What a node can probe on behalf of a peer. */
export type Subject = 'apiServer' | 'kubeProxy'

/** For each subject, a probe that resolves to whether it works on this node. Never rejects. */
export type Probes = Readonly<Record<Subject, () => Promise<boolean>>>

export interface PeerProbesOptions {
  readonly node: string
  readonly clock: Clock
  readonly random: () => number
  readonly membership: Pick<Membership, 'alive' | 'send' | 'receive'>
  readonly probes: Probes
}

/** In an outage of the API server, every node sends requests, so their number must not grow with the cluster. */
const maxPeers = 3

/** Longer than any probe. MetalLB's speakers never respond. */
const timeoutMs = 4000

/** Lets a node find out whether a failure is its own: it requests the same probe from some peers. */
export class PeerProbes {
  readonly #options: PeerProbesOptions
  /** Requests that arrive during a probe share its result. */
  readonly #running = new Map<Subject, Promise<boolean>>()
  /** The request in progress. */
  #pending: { readonly id: number; readonly receive: (works: boolean) => void } | undefined
  #nextId = 0

  constructor(options: PeerProbesOptions) {
    this.#options = options
    const messages = SpeakerMessages.of(options.membership)
    messages.on('probeRequest', request => void this.#respond(request))
    messages.on('probeResult', ({ id, works }) => {
      if (this.#pending && id === this.#pending.id) this.#pending.receive(works === true)
    })
  }

  /** Resolves to whether the subject works on some peer now, or to undefined if no peer responds. Call it once at a time. */
  async worksElsewhere(subject: Subject): Promise<boolean | undefined> {
    const { node, clock, membership } = this.#options
    const peers = this.#choosePeers()
    if (peers.length === 0) return undefined

    const results: boolean[] = []
    const timeout = sleep(clock, timeoutMs)
    const id = this.#nextId++
    const receive = (works: boolean): void => {
      results.push(works)
      if (works || results.length === peers.length) timeout.wake()
    }
    this.#pending = { id, receive }
    const request = encodeMessage({ says: 'probeRequest', node, id, subject })
    for (const peer of peers) void membership.send?.(peer, request)

    await timeout
    this.#pending = undefined
    return results.length === 0 ? undefined : results.includes(true)
  }

  #choosePeers(): readonly string[] {
    const { node, membership, random } = this.#options
    const others = [...(membership.alive() ?? [])].filter(name => name !== node)
    const start = Math.floor(random() * others.length)
    return [...others.slice(start), ...others.slice(0, start)].slice(0, maxPeers)
  }

  async #respond({ node, id, subject }: UnknownRecord): Promise<void> {
    if (typeof node !== 'string' || (subject !== 'apiServer' && subject !== 'kubeProxy')) return
    const { probes, membership } = this.#options
    const probe = this.#running.get(subject) ?? probes[subject]().finally(() => this.#running.delete(subject))
    this.#running.set(subject, probe)
    const works = await probe
    await membership.send?.(node, encodeMessage({ says: 'probeResult', id, works }))
  }
}
