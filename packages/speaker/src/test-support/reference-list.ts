// Plans and hashes an address list by generating MetalLB's resources, and parsing them. This is the oracle for
// `ListCompiler`.
import { itemTexts } from '@carillon/core/unstable'
import {
  type Assignment,
  type Config,
  collect,
  parseResource,
  type Service,
  type Snapshot,
} from '@carillon/model'
import { familyOf } from '@carillon/runtime'
import { compareText } from '@carillon/runtime/unstable'
import {
  addressNames,
  digestOf,
  poolResources,
  poolsOf,
  serviceResource,
} from '../addresses/address-resources.ts'
import type { Entry } from '../addresses/entry-reader.ts'
import { parseGenerated } from '../config-errors.ts'

export interface ReferenceList {
  readonly snapshot: Snapshot
  readonly config: Config
  readonly assignments: ReadonlyMap<string, Assignment>
  /** The items of the election config. */
  readonly items: readonly string[]
}

export function referenceList(entries: readonly Entry[], isHashed: boolean): ReferenceList {
  const listed = entries
    .flatMap(entry => entry.addresses.map(address => ({ entry, address })))
    .sort((a, b) => compareText(a.address, b.address))
  const names = addressNames(listed.map(({ address }) => address))
  const named = listed.map(({ entry: { key, isGroup, policies }, address }, i) => {
    const policy = policies[familyOf(address)]
    return {
      address,
      name: names[i] as string,
      policy,
      syncGroup: isGroup ? digestOf({ key }) : undefined,
      entryHash: isHashed ? digestOf([key, isGroup, policy.nodeSelector, policy.preferredNodes]) : undefined,
    }
  })
  const objects: object[] = []
  const services: Service[] = []
  const assignments = new Map<string, Assignment>()
  const serviceItems: string[] = []
  for (const [pool, members] of poolsOf(named)) {
    const addresses = members.map(({ address }) => address)
    objects.push(...poolResources(pool, addresses, members[0].policy, { joinsRanges: true }))
    for (const member of members) {
      const service = parseResource(serviceResource(member))?.resource as Service
      const assignment: Assignment = {
        state: 'assigned',
        addresses: [member.address],
        pool,
        publish: 'addresses',
      }
      services.push(service)
      assignments.set(`default/${service.metadata.name}`, assignment)
      serviceItems.push(itemTexts.service(service, assignment))
    }
  }
  const { config } = parseGenerated(objects)
  const items = [...config.pools.map(itemTexts.pool), ...serviceItems]
  return { snapshot: collect(services, []), config, assignments, items }
}
