import type { Clock } from '@carillon/runtime'

interface FencingTokensOptions {
  readonly clock: Clock
  readonly random: () => number
  readonly hasQuorumOption: boolean
  /** The highest token that peers or voters have reported. */
  readonly highestOfPeers: () => number
}

/** Issues fencing tokens, each higher than any token that this member has seen. */
export class FencingTokens {
  readonly #options: FencingTokensOptions
  /** Highest token that this member has issued, or that a store has reported. */
  #ownHighest = 0

  constructor(options: FencingTokensOptions) {
    this.#options = options
  }

  get highest(): number {
    return Math.max(this.#ownHighest, this.#options.highestOfPeers())
  }

  /** Records a token that a store has seen. */
  observe(token: number): void {
    this.#ownHighest = Math.max(this.#ownHighest, token)
  }

  next(): number {
    const { clock, random, hasQuorumOption } = this.#options
    // A timestamp in microseconds also exceeds tokens that this member has never seen, provided that clocks
    // agree. The random part gives leaders in different partitions different tokens.
    const now = clock.date().getTime() * 1000
    const { highest } = this
    // Voters keep tokens distinct, so with a quorum the step is 1, and tokens never run ahead of the clock.
    const spread = hasQuorumOption ? 0 : 1_000_000
    this.#ownHighest =
      now > highest ? now + Math.floor(random() * 1000) : highest + 1 + Math.floor(random() * spread)
    return this.#ownHighest
  }
}
