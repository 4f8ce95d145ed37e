import type { Plan } from '@carillon/model'

/** A sync group, or a VIP in none. */
interface Unit {
  /** Sorted. The first stands for all. */
  readonly members: readonly string[]
  readonly owner: string | undefined
}

/** A plan in which the first VIP of each sync group stands for the group. */
export interface ReducedPlan extends Pick<Plan, 'addresses'> {
  /** For each VIP that no longer stands for its group, the VIP that has taken its place. */
  readonly successors: ReadonlyMap<string, string>
}

/** Lets the first VIP of each sync group stand for the group, so that its hooks are called once. */
export class HookGroups {
  readonly #node: string
  /** By first VIP. */
  #units: ReadonlyMap<string, Unit>
  /** The first VIP of each VIP's unit. */
  #firsts: ReadonlyMap<string, string> = new Map()

  /** @param earlier the VIPs that had a role in the previous process, whose groups may have had other members */
  constructor(node: string, earlier: readonly string[]) {
    this.#node = node
    this.#units = new Map(earlier.map(address => [address, { members: [address], owner: undefined }]))
  }

  reduce(plan: Plan): ReducedPlan {
    const before = this.#units
    const units = new Map<string, Unit>()
    const groups = new Map<string, string[]>()
    const firsts = new Map<string, string>()
    const addresses = new Map(plan.addresses)
    for (const address of [...addresses.keys()].sort()) {
      const { decidedBy = '', node: owner } = addresses.get(address) ?? {}
      const group = owner === undefined ? undefined : plan.services.get(decidedBy)?.syncGroup
      const members = (group === undefined ? undefined : groups.get(group)) ?? []
      if (group !== undefined) groups.set(group, members)
      members.push(address)
      firsts.set(address, members[0] as string)
      if (members.length === 1) {
        units.set(address, { members, owner })
        continue
      }

      addresses.delete(address)
      // During a rolling reload, a standby can hold a member that the owner does not list. That does not give it the role.
      const first = addresses.get(members[0] as string)
      if (first?.node !== this.#node || owner === this.#node) continue
      addresses.set(first.address, { ...first, node: owner })
      units.set(first.address, { members, owner })
    }
    this.#units = units
    this.#firsts = firsts

    const successors = new Map<string, string>()
    for (const [first, unit] of before) {
      const successor = this.#successorOf(unit) ?? first
      const isOwnerless = units.has(first) && units.get(first)?.owner === undefined
      if (successor !== first) successors.set(first, successor)
      // The release of a group that has no owner still lists its VIPs.
      else if (isOwnerless) units.set(first, { ...unit, owner: undefined })
    }
    return { addresses, successors }
  }

  /** The first VIP of the unit that continues a unit of the previous plan. */
  #successorOf({ members, owner }: Unit): string | undefined {
    const firsts = members.flatMap(member => this.#firsts.get(member) ?? [])
    const first = firsts.find(each => this.membersOf(each).length > 1) ?? firsts[0]
    if (first === undefined || members.length > 1 || owner === undefined) return first
    // A single VIP that joins the group of another owner is released by itself.
    return this.#units.get(first)?.owner === owner ? first : undefined
  }

  membersOf(address: string): readonly string[] {
    return this.#units.get(address)?.members ?? [address]
  }

  /** The VIP that stands for a VIP. */
  firstOf(address: string): string {
    return this.#firsts.get(address) ?? address
  }

  /** Adds the first VIP of each group that has one of these VIPs. */
  withFirst(addresses: ReadonlySet<string>): ReadonlySet<string> {
    return new Set([...addresses].flatMap(address => [address, this.firstOf(address)]))
  }
}
