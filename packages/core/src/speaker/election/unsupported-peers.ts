import { protocolVersion } from '@carillon/model/unstable'
import type { Logger } from '@carillon/runtime'
import type { Peers } from '../inputs/peers.ts'

/** Warns once about each Carillon speaker whose election rules this version does not implement. MetalLB's speakers publish no version. */
export class UnsupportedPeers {
  readonly #log: Logger
  /** A peer stays here while it is down, so that its restarts do not repeat the warning. */
  readonly #reported = new Set<string>()

  constructor(log: Logger) {
    this.#log = log
  }

  update(peers: Pick<Peers, 'metadataByNode'>): void {
    for (const [peer, { rules = protocolVersion }] of peers.metadataByNode()) {
      if (rules >= protocolVersion) this.#reported.delete(peer)
      else this.#report(peer, rules)
    }
  }

  #report(peer: string, version: number): void {
    if (this.#reported.has(peer)) return

    this.#reported.add(peer)
    this.#log.warn(
      { peer, protocolVersion: version },
      `the speaker on ${peer} is too old to elect the same owners, so a VIP may have two owners or none: upgrade or stop that speaker`,
    )
  }
}
