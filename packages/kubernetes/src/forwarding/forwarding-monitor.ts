import type { Node } from '@carillon/model'
import type { Clock, Membership } from '@carillon/runtime'
import { Debounce, msUntilAligned } from '@carillon/runtime/unstable'
import type { KubernetesSource } from '../source/index.ts'
import { PeerProbes, type Probes } from './peer-probes.ts'

export interface ForwardingMonitorOptions {
  readonly node: string
  readonly clock: Clock
  readonly random: () => number
  readonly source: Pick<KubernetesSource, 'events' | 'current' | 'status' | 'reopen'>
  readonly probes: Probes
  /** Resolves to whether this node reaches a Service's Pods, or there are none on other nodes. Never rejects. */
  readonly reachesPods: () => Promise<boolean>
  readonly hostUptimeMs: number
  /** Called when `failure` has changed. */
  readonly changed: () => void
}

/** The signs that a node cannot forward, root causes first. Peers may get only the first 30 characters of a reason. */
const reasons = {
  apiServer: 'it has lost the API server, which its peers still reach',
  notReady: 'its Node is not Ready',
  kubeProxy: 'its kube-proxy has stopped answering on port 10256',
  booting: 'its Pod network does not work yet after the boot',
} as const

type Sign = keyof typeof reasons

/** For how long a sign must last. An ordinary restart of a kubelet or of kube-proxy is shorter. */
const graceMs = { apiServer: 10_000, notReady: 15_000, kubeProxy: 15_000 } as const

const idleIntervalMs = 5000
const suspectIntervalMs = 1000

/** kube-proxy reconnects to the API server with a back-off of up to this long. */
const maxReconnectMs = 60_000

/** A speaker that starts this soon after its host counts as part of the boot. */
const bootMs = 600_000
/** A NetworkPolicy may block the probe of the Pod network forever. */
const maxBootWaitMs = 60_000

const isReady = ({ status }: Node): boolean =>
  !status.conditions.some(({ type, status }) => type === 'Ready' && status !== 'True')

/**
 * Detects that this node cannot forward to Pods although its speaker runs. The speaker treats that as a failing health check of every
 * Service, so the node keeps only the VIPs that no other node can take.
 *
 * Except after a boot, a sign counts only while this node has evidence that a peer does not share it. A failure of the whole cluster
 * therefore moves nothing, in whatever order the nodes notice its start and its end. Without the API server, the state of the Node and
 * of kube-proxy is unknown, so neither of those signs begins or ends.
 */
export class ForwardingMonitor implements Disposable {
  readonly #options: ForwardingMonitorOptions
  readonly #rounds: Debounce
  #peers: PeerProbes | undefined
  #membership: Pick<Membership, 'alive'> | undefined
  /** Since when each sign has been seen without interruption. */
  readonly #suspected = new Map<Sign, number>()
  /** The signs that count, with the time at which they were first seen. */
  readonly #confirmed = new Map<Sign, number>()
  /** When the API server's sign ends, once the watches work again. */
  #caughtUpAt: number | undefined
  /** A cluster may have no kube-proxy, or one with another port. */
  #hasKubeProxy = false
  #nodes: readonly Node[] = []
  #isInRound = false
  #isClosed = false

  constructor(options: ForwardingMonitorOptions) {
    this.#options = options
    this.#rounds = new Debounce(options.clock, () => void this.#round())
  }

  /** Why this node cannot forward. Undefined if it can. */
  get failure(): string | undefined {
    for (const [sign, reason] of Object.entries(reasons)) if (this.#confirmed.has(sign as Sign)) return reason
    return undefined
  }

  /** Whether the peers know changes that this node has missed. */
  get isStale(): boolean {
    return this.#confirmed.has('apiServer')
  }

  /** Call once the source has started, and before this node joins the cluster. Without gossip, no peer could learn the result. */
  async start(membership: Pick<Membership, 'alive' | 'send' | 'receive'>): Promise<void> {
    const { clock, source, hostUptimeMs, changed } = this.#options
    this.#membership = membership
    this.#peers = new PeerProbes({ ...this.#options, membership })
    source.events.on('snapshot:changed', this.#snapshotChanged)
    source.events.on('source:failed', this.#checkSoon)

    if (hostUptimeMs < bootMs) {
      this.#confirmed.set('booting', clock.now())
      await this.#checkBoot()
      changed()
    }
    this.#checkSoon()
  }

  readonly #checkSoon = (): void => {
    if (!this.#isClosed) this.#rounds.within(0)
  }

  readonly #snapshotChanged = (): void => {
    const { node, source } = this.#options
    const { nodes } = source.current()
    if (nodes === this.#nodes) return
    this.#nodes = nodes

    const own = nodes.find(({ metadata }) => metadata.name === node)
    const wasReady = !this.#suspected.has('notReady') && !this.#confirmed.has('notReady')
    if (own && isReady(own) !== wasReady) this.#checkSoon()
  }

  async #round(): Promise<void> {
    if (this.#isInRound) return
    const { clock, changed } = this.#options
    const before = this.failure

    this.#isInRound = true
    const reachesApiServer = await this.#checkApiServer()
    if (reachesApiServer) {
      this.#checkNode()
      await this.#checkKubeProxy()
    } else {
      this.#suspected.delete('notReady')
      this.#suspected.delete('kubeProxy')
    }
    await this.#checkBoot()
    this.#isInRound = false

    if (this.#isClosed) return
    if (this.failure !== before) changed()
    const isIdle = this.#suspected.size + this.#confirmed.size === 0
    this.#rounds.within(isIdle ? msUntilAligned(idleIntervalMs, clock.now()) : suspectIntervalMs)
  }

  /** Resolves to whether this node reaches the API server. */
  async #checkApiServer(): Promise<boolean> {
    const { source, probes } = this.#options
    if (source.status().failingSince === undefined) {
      this.#suspected.delete('apiServer')
      this.#awaitKubeProxy()
      return true
    }
    this.#caughtUpAt = undefined

    // The watches may only be waiting for their back-off.
    const answers = await probes.apiServer()
    if (answers) {
      this.#suspected.delete('apiServer')
      if (this.isStale) source.reopen()
      return true
    }

    if (this.isStale) return false
    const worksElsewhere = await this.#peers?.worksElsewhere('apiServer')
    this.#observe('apiServer', worksElsewhere === true)
    return false
  }

  /** Ends the API server's sign once kube-proxy has had the time to reconnect too. Its back-off grows with the outage. */
  #awaitKubeProxy(): void {
    const lostAt = this.#confirmed.get('apiServer')
    if (lostAt === undefined) return
    const now = this.#options.clock.now()
    this.#caughtUpAt ??= now + Math.min(now - lostAt, maxReconnectMs)
    if (now < this.#caughtUpAt) return

    this.#caughtUpAt = undefined
    this.#confirmed.delete('apiServer')
  }

  #checkNode(): void {
    const { node, source } = this.#options
    const { nodes } = source.current()
    const own = nodes.find(({ metadata }) => metadata.name === node)
    if (!own || isReady(own)) {
      this.#clear('notReady')
      return
    }

    // After an outage of the control plane, no Node may be Ready.
    const alive = this.#membership?.alive()
    const hasReadyPeer = nodes.some(peer => isReady(peer) && alive?.has(peer.metadata.name))
    this.#observe('notReady', hasReadyPeer)
  }

  async #checkKubeProxy(): Promise<void> {
    const answers = await this.#options.probes.kubeProxy()
    this.#hasKubeProxy ||= answers
    if (answers || !this.#hasKubeProxy) {
      this.#clear('kubeProxy')
      return
    }

    const worksElsewhere = await this.#peers?.worksElsewhere('kubeProxy')
    // The cluster may have replaced kube-proxy.
    if (worksElsewhere === false) this.#clear('kubeProxy')
    else this.#observe('kubeProxy', worksElsewhere === true)
  }

  async #checkBoot(): Promise<void> {
    const { clock, reachesPods } = this.#options
    const startedAt = this.#confirmed.get('booting')
    if (startedAt === undefined) return
    const isOver = clock.now() - startedAt >= maxBootWaitMs || (await reachesPods())
    if (isOver) this.#confirmed.delete('booting')
  }

  /** Records a sign of this node. Only an unbroken series with evidence from a peer confirms it. */
  #observe(sign: keyof typeof graceMs, isOnlyHere: boolean): void {
    if (!isOnlyHere) {
      this.#suspected.delete(sign)
      return
    }
    const now = this.#options.clock.now()
    const since = this.#suspected.get(sign) ?? now
    this.#suspected.set(sign, since)
    if (now - since >= graceMs[sign]) this.#confirmed.set(sign, since)
  }

  #clear(sign: Sign): void {
    this.#suspected.delete(sign)
    this.#confirmed.delete(sign)
  }

  [Symbol.dispose](): void {
    const { events } = this.#options.source
    this.#isClosed = true
    this.#rounds.cancel()
    events.off('snapshot:changed', this.#snapshotChanged)
    events.off('source:failed', this.#checkSoon)
  }
}
