import type { Site } from './site.ts'

/** The ARP and NDP limits of a managed switch, on the LAN port of one host. */
export class SwitchPort {
  /** When each frame entered the port. */
  readonly #times: number[] = []
  /** A broadcast is checked once for each receiver. */
  readonly #isDropped = new WeakMap<Uint8Array, boolean>()

  /** @param perSecond a policer drops the frames above this rate, after a burst of five */
  constructor(
    { network, clock }: Pick<Site, 'network' | 'clock'>,
    host: string,
    perSecond = Number.POSITIVE_INFINITY,
  ) {
    let dueAt = 0
    network.impair({ cut: true }, ({ from, frame, segment }) => {
      if (from !== host || !frame || segment !== 'lan') return false
      if (!this.#isDropped.has(frame)) {
        const now = clock.now()
        const isDropped = dueAt - now > 4000 / perSecond
        if (!isDropped) dueAt = Math.max(dueAt, now) + 1000 / perSecond
        this.#times.push(now)
        this.#isDropped.set(frame, isDropped)
      }
      return this.#isDropped.get(frame) === true
    })
  }

  /** The number of frames so far. */
  get frames(): number {
    return this.#times.length
  }

  /** The most frames in any second. Dynamic ARP inspection disables the port above 15. */
  get peak(): number {
    const times = this.#times
    return Math.max(0, ...times.map((at, i) => i + 1 - times.findIndex(other => other > at - 1000)))
  }
}
