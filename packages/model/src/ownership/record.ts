import { sameList } from '@carillon/runtime/unstable'
import type { Assignment } from '../allocation/assignment.ts'
import type { Service } from '../resources/service.ts'
import { sameFacts, type VipFacts } from '../vip-facts.ts'
import type { BgpIntent } from './bgp/intent.ts'
import type { Election } from './layer2/elect-owner.ts'
import type { Layer2Intent } from './layer2/intent.ts'
import type { VipEntry } from './vip-spec.ts'

/** The engine's record of a `VipSpec`. Immutable. */
export interface ServiceRecord extends VipFacts {
  readonly key: string
  /** See `VipSpec`. */
  readonly service: Service | undefined
  readonly entry?: VipEntry | undefined
  readonly assignment: Assignment
  /** Whether the pool of the assignment exists. */
  readonly pooled: boolean
  /** Undefined: no address, or no layer 2 advertisement selects its pool. */
  readonly layer2: Layer2Intent | undefined
  /** Undefined: no address, or no BGP advertisement selects its pool. */
  readonly bgp: BgpIntent | undefined
  /** One election per family, or per address for a multi-address Service. Empty if no node may announce the Service. */
  readonly elections: readonly Election[]
  /** The owner of each address, in address order. A dual-stack pair has one owner if a node can announce both families. */
  readonly owners: readonly (string | undefined)[]
}

/** The owner of the first address that has an owner. */
export function ownerOf({ owners }: Pick<ServiceRecord, 'owners'>): string | undefined {
  return owners.find(owner => owner !== undefined)
}

/** Whether the Service is elected as part of a sync group. */
export const isSynced = ({ elections }: Pick<ServiceRecord, 'elections'>): boolean =>
  elections[0]?.sync !== undefined

const nothing: readonly never[] = []

/** The assigned addresses of a Service. */
export function heldBy(record: Pick<ServiceRecord, 'assignment'> | undefined): readonly string[] {
  return record?.assignment.state === 'assigned' ? record.assignment.addresses : nothing
}

/** Whether two records are equal. */
export function sameRecord(a: ServiceRecord | undefined, b: ServiceRecord | undefined): boolean {
  if (!a || !b) return a === b
  return (
    a.service === b.service &&
    a.entry === b.entry &&
    sameFacts(a, b) &&
    a.assignment === b.assignment &&
    a.pooled === b.pooled &&
    a.layer2 === b.layer2 &&
    a.bgp === b.bgp &&
    a.elections === b.elections &&
    sameList(a.owners, b.owners)
  )
}

/** Whether two records agree in the visible fields: state, addresses, pool, reason, owners and BGP routes. */
export function sameVisibleState(a: ServiceRecord | undefined, b: ServiceRecord | undefined): boolean {
  if (!a || !b) return a === b
  const [before, after] = [a.assignment, b.assignment]
  return (
    sameList(a.owners, b.owners) &&
    a.layer2?.refused === b.layer2?.refused &&
    a.bgp === b.bgp &&
    before.state === after.state &&
    before.pool === after.pool &&
    before.reason?.code === after.reason?.code &&
    before.reason?.message === after.reason?.message &&
    sameList(before.addresses, after.addresses)
  )
}
