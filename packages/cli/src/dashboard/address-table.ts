import type { AddressFault, VipVerdict } from '@carillon/core'
import type { Plan, ServicePlan } from '@carillon/model'
import { isHostVip } from '@carillon/model/unstable'
import type { Link } from '@carillon/runtime'
import { localAddressFor, sameList } from '@carillon/runtime/unstable'
import type { AddressRow, RowsEvent, Totals } from '@carillon/web'
import { leftTo as leftToOf } from '../faults.ts'
import { groupBy } from '../group-by.ts'
import { groupName } from '../service-name.ts'

/** Since when the placement at index `place` of a Service has had its owner; undefined without an owner. */
export type SinceOf = (service: string, place: number) => Date | undefined

/** A Service without an address. */
export interface PendingService {
  /** `namespace/name`, or the IP of a host's VIP. */
  readonly service: string
  readonly reason: { readonly code: string; readonly message: string }
}

/** Maximum number of nodes whose node verdict for layer 2 is evaluated for a Service; a sample is enough. */
const maxNodeVerdicts = 20

const same = (a: AddressRow, b: AddressRow): boolean =>
  a.verdict === b.verdict &&
  a.owner === b.owner &&
  a.leftTo === b.leftTo &&
  a.since === b.since &&
  a.longer === b.longer &&
  a.pool === b.pool &&
  a.syncGroup === b.syncGroup &&
  a.interfaces === b.interfaces &&
  sameList(a.services, b.services) &&
  sameList(a.protocols, b.protocols)

function interfacesOf(
  address: string,
  selected: 'all' | readonly string[] = 'all',
  links: readonly Link[] = [],
): string {
  const inSubnet = links.filter(link => localAddressFor(address, [link]))
  return (selected === 'all' ? inSubnet.map(({ name }) => name) : selected).join(', ') || 'all'
}

/** Whether the plan has a node that announces the Service. */
function isAnnounced(service: ServicePlan, nodes: readonly string[]): boolean {
  if (service.owner !== undefined) return true
  return service.protocols.some(protocol => {
    const sample = protocol === 'bgp' ? nodes : nodes.slice(0, maxNodeVerdicts)
    return sample.some(node => service.verdict(node, protocol).speak)
  })
}

function pendingServices(plan: Plan): readonly PendingService[] {
  const found: PendingService[] = []
  for (const { displayName, state, reason } of plan.services.values()) {
    if (state !== 'pending') continue
    found.push({
      service: displayName,
      reason: reason ?? { code: 'noIPAllocated', message: 'it has no address' },
    })
  }
  return found.sort((a, b) => (a.service < b.service ? -1 : 1))
}

/** The dashboard's table of addresses. Unchanged rows keep their identity. */
export class AddressTable {
  #rows = new Map<string, AddressRow>()
  #pending: readonly PendingService[] = []
  #owned: ReadonlyMap<string, number> = new Map()
  #totals: Totals = { services: 0, pending: 0, addresses: 0, announced: 0 }

  /** In no particular order. */
  rows(): readonly AddressRow[] {
    return [...this.#rows.values()]
  }

  get pending(): readonly PendingService[] {
    return this.#pending
  }

  /** Number of addresses by node. */
  get owned(): ReadonlyMap<string, number> {
    return this.#owned
  }

  get totals(): Totals {
    return this.#totals
  }

  row(address: string): AddressRow | undefined {
    return this.#rows.get(address)
  }

  /** Takes the next plan, and returns the differences. */
  update(
    plan: Plan,
    sinceOf: SinceOf,
    startedAt: Date,
    links: readonly Link[] = [],
    verdicts: ReadonlyMap<string, VipVerdict> = new Map(),
    faults: readonly AddressFault[] = [],
  ): Pick<RowsEvent, 'rows' | 'gone'> {
    const rows = new Map<string, AddressRow>()
    const changed: AddressRow[] = []
    const owned = new Map<string, number>()
    const nodes = [...plan.nodes.keys()].sort()
    const faultsByAddress = groupBy(faults, ({ address }) => address)
    let announced = 0
    const counts: Partial<Record<VipVerdict['state'], number>> = {}
    for (const { address, services, node, decidedBy, advertisement } of plan.addresses.values()) {
      const [first = ''] = services
      const service = plan.services.get(decidedBy ?? first)
      const place = service?.placements.findIndex(placement => placement.addresses.includes(address)) ?? 0
      const since = node === undefined || decidedBy === undefined ? undefined : sinceOf(decidedBy, place)
      // An owner that was seen at startup may have held the address for longer.
      const longer = since !== undefined && since.getTime() - startedAt.getTime() < 5000
      const verdict = verdicts.get(address)
      if (verdict) counts[verdict.state] = (counts[verdict.state] ?? 0) + 1
      const ownFaults = faultsByAddress.get(address)
      const leftTo = ownFaults && leftToOf({ addresses: [address], owner: node ?? null }, ownFaults)
      const row: AddressRow = {
        address,
        services,
        ...(verdict && { verdict }),
        pool: service?.pool ?? '',
        ...(service?.syncGroup !== undefined && { syncGroup: groupName(service.syncGroup) }),
        ...(isHostVip(service) && {
          interfaces: interfacesOf(address, advertisement?.options.interfaces, links),
        }),
        protocols: service?.protocols ?? [],
        ...(node === undefined ? {} : { owner: node }),
        ...(leftTo === undefined ? {} : { leftTo }),
        ...(since === undefined ? {} : { since: since.toISOString() }),
        ...(longer ? { longer } : {}),
      }
      const holder = leftTo ?? node
      if (holder !== undefined) owned.set(holder, (owned.get(holder) ?? 0) + 1)
      const sharing = services.flatMap(key => plan.services.get(key) ?? [])
      if (sharing.some(each => isAnnounced(each, nodes))) announced++
      const before = this.#rows.get(address)
      const kept = before && same(before, row) ? before : row
      if (kept !== before) changed.push(row)
      rows.set(address, kept)
    }
    const gone = [...this.#rows.keys()].filter(address => !rows.has(address))
    this.#rows = rows
    this.#pending = pendingServices(plan)
    this.#owned = owned
    const services = [...plan.services.values()].filter(({ state }) => state !== 'ignored').length
    this.#totals = {
      services,
      pending: this.#pending.length,
      addresses: rows.size,
      announced,
      ...(verdicts.size > 0 && { verdicts: counts }),
    }
    return { rows: changed, gone }
  }

  clear(): void {
    this.#rows = new Map()
  }
}
