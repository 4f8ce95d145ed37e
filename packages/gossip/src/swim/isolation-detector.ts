import type { Settings } from '../profile.ts'
import { isLive } from './member-record.ts'
import type { LivenessCheck } from './own-liveness.ts'
import type { Prober } from './prober.ts'
import type { SelfStatus } from './self-status.ts'
import type { Swim } from './swim.ts'

/** Time without a response, after which this node checks whether it reaches any peer. */
const silenceMs = ({ suspicionMult, probeIntervalMs }: Settings): number =>
  Math.max(2, suspicionMult - 0.5) * probeIntervalMs

interface IsolationDetectorOptions {
  readonly swim: Swim
  readonly prober: Prober
  readonly selfStatus: SelfStatus
  readonly check: () => Promise<LivenessCheck>
}

/**
 * Detects the isolation of this node in the profiles without the fast failure detector.
 *
 * SWIM probes a peer in each interval, and gets an ack from that peer or a nack from a relay. If neither arrives, and no
 * peer answers further pings or a liveness check over TCP, this node is isolated. The check takes a second, and peers need at least
 * `suspicionMult + 1` intervals to declare this node dead. A silent node therefore releases its VIPs just before they can
 * fail over, and a shorter outage has no effect.
 *
 * With a single peer, the silence may just as well be that peer's. This node is then isolated once it declares the peer dead,
 * unless a suspect message shows that the peer runs.
 */
export class IsolationDetector {
  readonly #options: IsolationDetectorOptions
  #cancel: (() => void) | undefined
  #isStopped = false
  #isSuspected = false

  constructor(options: IsolationDetectorOptions) {
    this.#options = options
  }

  /** Called when a peer joins, starts a push/pull, or responds to a request of this node. A node that never had a peer is not isolated. */
  onContact(): void {
    const { swim, selfStatus } = this.#options
    if (selfStatus.state === 'isolated') {
      swim.withdrawFailureReports()
      selfStatus.onPeerHeard()
    }
    this.#isSuspected = false
    this.#restartTimer()
  }

  /** Called when this node refutes a peer's message. */
  onSuspected(): void {
    this.#isSuspected = true
  }

  /** Called when a peer is declared dead, before this node can take over its VIPs. */
  onPeerDead(): void {
    const { swim, selfStatus } = this.#options
    if (swim.livePeers().length === 0) selfStatus.setState('isolated')
  }

  stop(): void {
    this.#isStopped = true
    this.#cancel?.()
  }

  #restartTimer(): void {
    const { clock, settings } = this.#options.swim.options
    this.#cancel?.()
    if (!this.#isStopped) this.#cancel = clock.after(silenceMs(settings), () => void this.#onSilence())
  }

  async #onSilence(): Promise<void> {
    const { swim, selfStatus } = this.#options
    const timer = this.#cancel
    const isConnected = swim.livePeers().length > 0 && (await this.#reachesPeer())
    const hadContact = timer !== this.#cancel
    if (this.#isStopped || hadContact) return
    if (isConnected || swim.isLastMember) return this.onContact()
    if (swim.livePeers().length !== 1 || this.#isSuspected) selfStatus.setState('isolated')
    this.#restartTimer()
  }

  /** Pings run alongside the check, because TCP would not retransmit in time if the outage ends meanwhile. */
  async #reachesPeer(): Promise<boolean> {
    const { swim, prober, check } = this.#options
    const { clock, random, settings } = swim.options
    let cancel = (): void => {}
    const ping = (): void => {
      const peers = swim.members.sample(
        settings.gossipNodes,
        random,
        peer => peer.name !== swim.name && isLive(peer),
      )
      for (const peer of peers) prober.sendPing(peer, peer.name, () => this.onContact())
      cancel = clock.after(settings.probeTimeoutMs / 4, ping)
    }
    ping()
    return (await check().finally(() => cancel())) !== 'unanswered'
  }
}
