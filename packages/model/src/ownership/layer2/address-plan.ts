import { Interner, sameList } from '@carillon/runtime/unstable'
import type { Advertisement } from '../../announcer.ts'
import { advertisementOf, hasEntry } from '../advertisement.ts'
import type { Cluster } from '../cluster.ts'
import type { ServiceRecord } from '../record.ts'
import { type Interfaces, layer2Interfaces } from './intent.ts'

/** An advertisement for layer 2 announcers. */
export interface Layer2Advertisement extends Advertisement {
  readonly options: {
    readonly interfaces: Interfaces
    /** Whether this node won the election. Only set for announcers that run on every eligible node, such as VRRP. */
    readonly elected?: boolean
  }
}

const onAllInterfaces: Layer2Advertisement['options'] = { interfaces: 'all' }
const sharedOptions = new Interner<Layer2Advertisement['options']>()

/** Returns an interned options object, because thousands of advertisements have the same options. */
export const optionsFor = (interfaces: Interfaces): Layer2Advertisement['options'] =>
  interfaces === 'all' ? onAllInterfaces : sharedOptions.of(JSON.stringify(interfaces), { interfaces })

/** The owner of an address on layer 2. */
export interface AddressPlan {
  readonly address: string
  /** Every Service that has the address, sorted, announced or not. */
  readonly services: readonly string[]
  /** The one node that announces it, if any. */
  readonly node: string | undefined
  /** The Service whose election decided. */
  readonly decidedBy: string | undefined
  /** The advertisement that `node` announces. */
  readonly advertisement: Layer2Advertisement | undefined
}

function equalInterfaces(a: Interfaces | undefined, b: Interfaces | undefined): boolean {
  if (!a || !b || a === 'all' || b === 'all') return a === b
  return sameList(a, b)
}

/** Whether two plans use the same interfaces. */
export function sameInterfaces(a: AddressPlan | undefined, b: AddressPlan | undefined): boolean {
  return equalInterfaces(a?.advertisement?.options.interfaces, b?.advertisement?.options.interfaces)
}

/**
 * Merges the election results of all Services on one address. They differ only where Services that share an
 * address have different first addresses (a dual-stack and a single-stack one) or different local endpoints.
 * MetalLB then lets two nodes answer for the address; here the Service with the most addresses decides, so
 * that a pair stays on one node, and among equals the first `namespace/name` as text. Services without an
 * owner do not count. Returns `before` when nothing changed, and undefined without holders.
 *
 * @param services the keys of the holders
 */
export function planAddress(
  address: string,
  services: readonly string[],
  holders: readonly ServiceRecord[],
  cluster: Cluster,
  before: AddressPlan | undefined,
): AddressPlan | undefined {
  if (holders.length === 0) return undefined
  const ownerFor = ({ assignment, owners }: ServiceRecord): string | undefined =>
    owners[assignment.addresses.indexOf(address)]
  const withOwner = holders.filter(record => ownerFor(record) !== undefined)
  const decidingRecord = withOwner.reduce<ServiceRecord | undefined>(
    (best, record) =>
      best && best.assignment.addresses.length >= record.assignment.addresses.length ? best : record,
    undefined,
  )
  const node = decidingRecord && ownerFor(decidingRecord)
  const facts = node === undefined ? undefined : cluster.get(node)
  const intents = withOwner.flatMap(({ layer2 }) => layer2 ?? [])
  const interfaces = facts && layer2Interfaces(intents, facts)
  const announced = withOwner.length === holders.length ? services : withOwner.map(({ key }) => key)

  const old = before?.advertisement
  const isUnchanged =
    old &&
    interfaces &&
    sameList(old.services, announced) &&
    hasEntry(old, decidingRecord?.entry) &&
    equalInterfaces(old.options.interfaces, interfaces)
  const advertisement = isUnchanged
    ? old
    : interfaces && advertisementOf(address, announced, optionsFor(interfaces), decidingRecord?.entry)
  const decidedBy = decidingRecord?.key
  const unchanged =
    before?.node === node &&
    before?.decidedBy === decidedBy &&
    before?.advertisement === advertisement &&
    sameList(before?.services ?? [], services)
  // A reused advertisement already has an equal list, and a copy for each address would cost memory.
  const keys = advertisement && announced === services ? advertisement.services : services
  return unchanged ? before : { address, services: keys, node, decidedBy, advertisement }
}
