import type { Plan } from '@carillon/model'

/** Lets the first VIP of each sync group stand for the group, so that its hooks are called once. */
export class HookGroups {
  /** The sorted VIPs of each group, by its first VIP. */
  #members: ReadonlyMap<string, readonly string[]> = new Map()

  /** Returns the plan without the other VIPs of each group. */
  reduce(plan: Plan): Pick<Plan, 'addresses'> {
    const groups = new Map<string, string[]>()
    const addresses = new Map(plan.addresses)
    for (const address of [...addresses.keys()].sort()) {
      const { decidedBy = '', node } = addresses.get(address) ?? {}
      const group = node === undefined ? undefined : plan.services.get(decidedBy)?.syncGroup
      if (group === undefined) continue
      if (groups.get(group)?.push(address)) addresses.delete(address)
      else groups.set(group, [address])
    }
    // The release of a group that has no owner still lists its VIPs.
    const ownerless = [...this.#members].filter(
      ([first]) => addresses.has(first) && addresses.get(first)?.node === undefined,
    )
    this.#members = new Map([
      ...ownerless,
      ...[...groups.values()].map(members => [members[0] ?? '', members] as const),
    ])
    return { addresses }
  }

  membersOf(address: string): readonly string[] {
    return this.#members.get(address) ?? [address]
  }

  /** Adds the first VIP of each group that has one of these VIPs. */
  withFirst(addresses: ReadonlySet<string>): ReadonlySet<string> {
    const firsts = [...this.#members].flatMap(([first, members]) =>
      members.some(member => addresses.has(member)) ? first : [],
    )
    return new Set([...addresses, ...firsts])
  }
}
