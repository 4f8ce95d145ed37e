import type { VipVerdict } from '@carillon/core'
import type { Plan, ServicePlan, SilenceReason } from '@carillon/model'
import { isHostVip } from '@carillon/model/unstable'
import type { Link } from '@carillon/runtime'
import { localAddressFor, sameList } from '@carillon/runtime/unstable'
import type { AddressRow, RowsEvent, Totals } from '@carillon/web'
import { groupName } from '../service-name.ts'

/** Since when the placement at index `place` of a Service has had its owner; undefined without an owner. */
export type SinceOf = (service: string, place: number) => Date | undefined

/** A Service that no node announces, or without an address. */
export interface Unserved {
  readonly service: string
  /** Why it has no address. */
  readonly reason?: { readonly code: string; readonly message: string }
  /** The most common reason why nodes do not announce it; absent if no advertisement selects its pool. */
  readonly because?: SilenceReason
}

/** Maximum number of nodes whose node verdict for layer 2 is evaluated for a Service; a sample is enough. */
const maxNodeVerdicts = 20

const same = (a: AddressRow, b: AddressRow): boolean =>
  a.verdict === b.verdict &&
  a.owner === b.owner &&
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

/** The most common reason why nodes do not announce a Service; undefined if a node announces it. */
function mainReason(service: ServicePlan, nodes: readonly string[]): SilenceReason | undefined {
  const counts = new Map<SilenceReason, number>()
  for (const protocol of service.protocols)
    for (const node of protocol === 'bgp' ? nodes : nodes.slice(0, maxNodeVerdicts)) {
      const nodeVerdict = service.verdict(node, protocol)
      if (nodeVerdict.speak) return undefined
      counts.set(nodeVerdict.because, (counts.get(nodeVerdict.because) ?? 0) + 1)
    }
  return [...counts].sort((a, b) => b[1] - a[1])[0]?.[0]
}

/** The dashboard's table of addresses. Unchanged rows keep their identity. */
export class AddressTable {
  #rows = new Map<string, AddressRow>()
  #unserved: readonly Unserved[] = []
  #owned: ReadonlyMap<string, number> = new Map()
  #totals: Totals = { services: 0, pending: 0, addresses: 0, announced: 0 }

  /** In no particular order. */
  rows(): readonly AddressRow[] {
    return [...this.#rows.values()]
  }

  get unserved(): readonly Unserved[] {
    return this.#unserved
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
  ): Pick<RowsEvent, 'rows' | 'gone'> {
    const rows = new Map<string, AddressRow>()
    const changed: AddressRow[] = []
    const owned = new Map<string, number>()
    const unserved = this.#findUnserved(plan)
    const silent = new Set(unserved.map(({ service }) => service))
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
        ...(since === undefined ? {} : { since: since.toISOString() }),
        ...(longer ? { longer } : {}),
      }
      if (node !== undefined) owned.set(node, (owned.get(node) ?? 0) + 1)
      if (services.some(key => !silent.has(key))) announced++
      const before = this.#rows.get(address)
      const kept = before && same(before, row) ? before : row
      if (kept !== before) changed.push(row)
      rows.set(address, kept)
    }
    const gone = [...this.#rows.keys()].filter(address => !rows.has(address))
    const pending = unserved.filter(({ reason }) => reason !== undefined).length
    this.#rows = rows
    this.#unserved = unserved
    this.#owned = owned
    const services = [...plan.services.values()].filter(({ state }) => state !== 'ignored').length
    this.#totals = {
      services,
      pending,
      addresses: rows.size,
      announced,
      ...(verdicts.size > 0 && { verdicts: counts }),
    }
    return { rows: changed, gone }
  }

  clear(): void {
    this.#rows = new Map()
  }

  #findUnserved(plan: Plan): readonly Unserved[] {
    const found: Unserved[] = []
    const nodes = [...plan.nodes.keys()].sort()
    for (const service of plan.services.values()) {
      const { key, state, reason, owner, protocols } = service
      if (state === 'pending') {
        found.push({
          service: key,
          reason: reason ?? { code: 'noIPAllocated', message: 'it has no address' },
        })
      } else if (state === 'assigned' && owner === undefined) {
        if (protocols.length === 0) found.push({ service: key })
        else {
          const because = mainReason(service, nodes)
          if (because !== undefined) found.push({ service: key, because })
        }
      }
    }
    return found.sort((a, b) => (a.service < b.service ? -1 : 1))
  }
}
