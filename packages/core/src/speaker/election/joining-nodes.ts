import type { NodeMetadata } from '@carillon/model'
import { skewMs } from '../timeouts.ts'

/**
 * Tracks the members that have started within the last `skewMs`. Such a member has just read the newest list, which may still be on its way
 * to the other nodes. `ConfigSkew` cannot hide that difference, because the member has never agreed with them.
 */
export class JoiningNodes {
  /** By member, until when it counts as joining. */
  readonly #until = new Map<string, number>()

  /** Returns the joining members, each with the end of that state. */
  update(members: ReadonlyMap<string, NodeMetadata>, now: number): ReadonlyMap<string, number> {
    for (const name of this.#until.keys()) if (!members.has(name)) this.#until.delete(name)

    // While this node joins, every established member is new to it too.
    for (const [name, { rejoining }] of members)
      if (!this.#until.has(name)) this.#until.set(name, rejoining ? now + skewMs : now)

    return new Map([...this.#until].filter(([, until]) => until > now))
  }
}
