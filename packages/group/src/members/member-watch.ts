import type { DataOf, GroupSchema } from '../group-schema.ts'
import type { ListedMember, MemberList } from './member-list.ts'

/** A live member of a group. */
export interface GroupMember<Schema extends GroupSchema = GroupSchema> {
  readonly name: string
  /** Gossip endpoint, as `address:port`. */
  readonly address: string
  /** The `data` from the member's `join` or `setData`. Undefined if there is none, and briefly after the member joins. */
  readonly data?: DataOf<Schema>
  /** Present while the member is not ready. See `Group.setReady`. */
  readonly unready?: true
}

interface MemberListeners {
  readonly changed: (members: readonly GroupMember[]) => void
  readonly joined: (member: GroupMember) => void
  readonly left: (member: GroupMember) => void
}

/** Derives the public member list and its events from `MemberList`. */
export class MemberWatch {
  readonly #memberList: MemberList
  readonly #listeners: MemberListeners
  #current: readonly GroupMember[]
  /** Members that need no further `joined` call, by name. */
  readonly #joined = new Map<string, GroupMember>()

  constructor(memberList: MemberList, listeners: MemberListeners) {
    this.#memberList = memberList
    this.#listeners = listeners
    this.#current = memberList.members.map(memberOf)
    for (const member of this.#current) this.#joined.set(member.name, member)
    memberList.on('changed', () => this.#update())
  }

  get current(): readonly GroupMember[] {
    return this.#current
  }

  /** Reentrant: a listener may call `setData` or `setReady`, which replaces `#current`. */
  #update(): void {
    const { members } = this.#memberList
    const isSame =
      members.length === this.#current.length &&
      members.every((member, i) => isEqual(member, this.#current[i] as GroupMember))
    if (isSame && this.#joined.size === members.length) return
    if (!isSame) {
      this.#current = members.map(memberOf)
      this.#listeners.changed(this.#current)
    }
    const names = new Set(members.map(({ name }) => name))
    for (const [name, member] of this.#joined)
      if (!names.has(name)) {
        this.#joined.delete(name)
        this.#listeners.left(member)
      }
    for (const member of this.#current)
      if (this.#joined.has(member.name)) this.#joined.set(member.name, member)
    for (const member of this.#current)
      if (!this.#joined.has(member.name) && this.#memberList.isSettled(member.name)) {
        this.#joined.set(member.name, member)
        this.#listeners.joined(member)
      }
  }
}

const memberOf = ({ name, address, data, isReady }: ListedMember): GroupMember => ({
  name,
  address,
  ...(data !== undefined && { data }),
  ...(!isReady && { unready: true }),
})

const isEqual = (a: ListedMember, b: GroupMember): boolean =>
  a.name === b.name && a.address === b.address && a.data === b.data && a.isReady === !b.unready
