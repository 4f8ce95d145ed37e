import type { Allocation, AllocatorInput, Assignment } from '@carillon/model'

/** An address with the names of its Service and pool. */
interface Listed {
  readonly address: string
  readonly serviceKey: string
  readonly pool: string
}

const noPools: Allocation['pools'] = []

/** Assigns each generated Service its listed address, unless that belongs to a node. */
export class ListedAssignments {
  readonly #listed: () => readonly Listed[]
  readonly #services = new Map<string, Assignment>()
  #last: AllocatorInput | undefined

  constructor(listed: () => readonly Listed[]) {
    this.#listed = listed
  }

  update(input: AllocatorInput): Allocation {
    const isSame = input.services === this.#last?.services && input.nodeAddresses === this.#last.nodeAddresses
    this.#last = input
    return { services: this.#services, changed: isSame ? [] : this.#assign(input), pools: noPools }
  }

  #assign({ nodeAddresses }: AllocatorInput): readonly string[] {
    const [listed, services] = [this.#listed(), this.#services]
    const changed: string[] = []
    for (const { address, serviceKey, pool } of listed) {
      const node = nodeAddresses?.get(address)
      const known = services.get(serviceKey)
      if (node === undefined && known?.pool === pool && known.addresses[0] === address) continue
      const reason = {
        code: 'AllocationFailed',
        message: `${address} is the address of node ${node}`,
      } as const
      services.set(
        serviceKey,
        node === undefined
          ? { state: 'assigned', addresses: [address], pool, publish: 'addresses' }
          : { state: 'pending', addresses: [], reason, publish: 'nothing' },
      )
      changed.push(serviceKey)
    }
    if (services.size > listed.length) {
      const keys = new Set(listed.map(({ serviceKey }) => serviceKey))
      for (const key of services.keys()) if (!keys.has(key) && services.delete(key)) changed.push(key)
    }
    return changed.sort()
  }
}
