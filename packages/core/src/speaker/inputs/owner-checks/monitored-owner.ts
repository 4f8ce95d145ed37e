import type { AddressAnswer, AddressQuery } from '@carillon/model'

/** A layer 2 path on which an owner has replied to this node. */
export interface Path {
  /** The interface of this node. */
  readonly interface: string
  /** The MAC address of the owner. */
  readonly mac: string
}

/** The probing state for one peer that owns addresses. */
export class MonitoredOwner {
  readonly name: string
  /** The MAC addresses that the owner reported announcing from. Undefined if it has not responded. */
  macs: ReadonlySet<string> | undefined
  /** Whether the owner has ever replied to a broadcast request. */
  answersBroadcasts = false
  readonly #paths = new Map<string, Path>()
  #nextIndex = 0

  constructor(name: string) {
    this.name = name
  }

  /** Whether a reply from this MAC address may be the owner's. True for any address while `macs` is unknown. */
  hasMac(mac: string): boolean {
    return this.macs?.has(mac) ?? true
  }

  /** Records the owner's replies to a unicast request as paths. */
  recordReplies(answers: readonly AddressAnswer[]): void {
    for (const answer of answers)
      if (this.hasMac(answer.mac)) this.#paths.set(`${answer.interface} ${answer.mac}`, answer)
  }

  /** Returns the paths on these interfaces, except paths to MAC addresses that the owner no longer uses. */
  paths(interfaces: AddressQuery['interfaces']): readonly Path[] {
    return [...this.#paths.values()].filter(
      path => this.hasMac(path.mac) && (interfaces === 'all' || interfaces.includes(path.interface)),
    )
  }

  /** Returns the next of these paths, round robin. */
  nextPath(interfaces: AddressQuery['interfaces']): Path | undefined {
    const paths = this.paths(interfaces)
    return paths[this.#nextIndex++ % paths.length]
  }
}
