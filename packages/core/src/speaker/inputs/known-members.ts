import type { Member } from '@carillon/runtime'
import { isAliveMember } from '@carillon/runtime/unstable'

/**
 * Remembers every member that was ever alive. Without Node objects, gossip is the only source of a host's IP,
 * and that IP must not be allocated to a Service even while the host's speaker is stopped.
 */
export class KnownMembers {
  readonly #seen = new Map<string, Member>()

  /** Records the alive members, and returns the last alive state of all members seen so far. */
  update(members: readonly Member[]): Iterable<Member> {
    for (const member of members) if (isAliveMember(member)) this.#seen.set(member.name, member)
    return this.#seen.values()
  }
}
