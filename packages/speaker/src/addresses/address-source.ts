import type { Source, SourceEvents } from '@carillon/core'
import {
  collect,
  emptySnapshot,
  type ParsedResource,
  parseResource,
  type Service,
  type Snapshot,
} from '@carillon/model'
import { EventEmitter, familyOf } from '@carillon/runtime'
import { compareText, sameList, sameMap, sameSet } from '@carillon/runtime/unstable'
import {
  addressNames,
  digestOf,
  type NamedAddress,
  type PoolMembers,
  poolResources,
  poolsOf,
  serviceNameOf,
  serviceResource,
} from './address-resources.ts'
import type { Entry } from './entry-reader.ts'
import { ListedAssignments } from './listed-assignments.ts'

/** An address with its Service. */
interface Generated extends NamedAddress {
  readonly entry: Entry
  readonly serviceKey: string
  readonly service: Service
  pool: string
}

/** By JSON text. */
type ParsedObjects = ReadonlyMap<string, ParsedResource | undefined>

interface Pool {
  readonly members: readonly Generated[]
  readonly objects: ParsedObjects
}

function parseAll(objects: readonly object[], before?: ParsedObjects): ParsedObjects {
  const parsed = new Map<string, ParsedResource | undefined>()
  for (const object of objects) {
    const text = JSON.stringify(object)
    parsed.set(text, before?.get(text) ?? parseResource(object))
  }
  return before && sameMap(before, parsed) ? before : parsed
}

function generate(entry: Entry, address: string, name: string, isHashed: boolean): Generated {
  const { key, isGroup, policies } = entry
  const policy = policies[familyOf(address)]
  const syncGroup = isGroup ? digestOf({ key }) : undefined
  // The protocols depend on the announcers of a node, so only the election rules are hashed.
  const entryHash = isHashed
    ? digestOf([key, isGroup, policy.nodeSelector, policy.preferredNodes])
    : undefined
  const service = parseResource(serviceResource({ address, name, policy, syncGroup, entryHash }))
    ?.resource as Service
  return {
    address,
    name,
    policy,
    entryHash,
    entry,
    service,
    pool: '',
    serviceKey: `default/${serviceNameOf(name)}`,
  }
}

/**
 * A source of resources that are generated from plain addresses, nodes and BGP peers. Unchanged objects keep their identity,
 * so that the speaker replans only what has changed.
 */
export class AddressSource implements Source {
  readonly events: EventEmitter<SourceEvents> = new EventEmitter()
  readonly addressList: {
    revision: string | undefined
    entries: ReadonlyMap<string, Entry>
    readonly allocator: ListedAssignments
  } = {
    revision: undefined,
    entries: new Map(),
    allocator: new ListedAssignments(() => this.#sorted),
  }
  #peers: ParsedObjects
  #nodes: ParsedObjects = new Map()
  #hostnames: ReadonlyMap<string, string> = new Map()
  #entries: readonly Entry[] | undefined
  #pinned: ReadonlySet<string> = new Set()
  readonly #byAddress = new Map<string, Generated>()
  /** The order of a pool's addresses is part of the hash that speakers compare. */
  #sorted: readonly Generated[] = []
  #pools: ReadonlyMap<string, Pool> = new Map()
  #snapshot: Snapshot = emptySnapshot

  /** @param peers BGPPeers and BFDProfiles */
  constructor(peers: readonly object[]) {
    this.#peers = parseAll(peers)
  }

  /** The `namespace/name` of the Service that stands for an address. */
  serviceOf(address: string): string | undefined {
    return this.#byAddress.get(address)?.serviceKey
  }

  /** @param pinned the keys whose entry depends on earlier lists, so that a node that has just started cannot outdate it */
  setEntries(entries: readonly Entry[], revision?: string, pinned: ReadonlySet<string> = new Set()): void {
    const hadRevision = this.addressList.revision !== undefined
    const hasRevision = revision !== undefined
    this.addressList.revision = revision
    if (
      this.#entries &&
      sameList(entries, this.#entries) &&
      hadRevision === hasRevision &&
      sameSet(pinned, this.#pinned)
    )
      return
    this.#entries = entries
    this.#pinned = pinned
    const ipv6: string[] = []
    for (const { addresses } of entries)
      for (const address of addresses) if (familyOf(address) === 6) ipv6.push(address)
    // Only IPv6 addresses can have the same short name.
    const names = new Map(addressNames(ipv6).map((name, i) => [ipv6[i], name]))
    const services = new Map<string, Entry>()
    const added: Generated[] = []
    for (const entry of entries)
      for (const address of entry.addresses) {
        let known = this.#byAddress.get(address)
        const name = names.get(address) ?? known?.name ?? addressNames([address]).join()
        const isHashed = hasRevision && !pinned.has(entry.key)
        if (known?.entry !== entry || known.name !== name || (known.entryHash !== undefined) !== isHashed) {
          known = generate(entry, address, name, isHashed)
          this.#byAddress.set(address, known)
          added.push(known)
        }
        services.set(known.serviceKey, entry)
      }
    for (const { address, serviceKey, entry } of this.#byAddress.values())
      if (services.get(serviceKey) !== entry) this.#byAddress.delete(address)
    const kept = this.#sorted.filter(known => this.#byAddress.get(known.address) === known)
    this.#sorted = [...kept, ...added].sort((a, b) => compareText(a.address, b.address))
    this.addressList.entries = services
    this.#update()
  }

  /** @param hostnames see `PoolOptions` */
  setNodes(nodes: readonly object[], hostnames: ReadonlyMap<string, string>): void {
    const before = this.#nodes
    this.#nodes = parseAll(nodes, before)
    if (!sameMap(hostnames, this.#hostnames)) this.#pools = new Map()
    this.#hostnames = hostnames
    if (this.#nodes !== before) this.#update()
  }

  setPeers(peers: readonly object[]): void {
    const before = this.#peers
    this.#peers = parseAll(peers, before)
    if (this.#peers !== before) this.#update()
  }

  #pool(name: string, members: PoolMembers<Generated>): Pool {
    const known = this.#pools.get(name)
    if (known && sameList(known.members, members)) return known
    for (const member of members) member.pool = name
    const addresses = members.map(({ address }) => address)
    const objects = poolResources(name, addresses, members[0].policy, {
      hostnames: this.#hostnames,
      joinsRanges: true,
    })
    return { members, objects: parseAll(objects, known?.objects) }
  }

  #update(): void {
    this.#pools = new Map(
      Array.from(poolsOf(this.#sorted), ([name, members]) => [name, this.#pool(name, members)]),
    )
    const pools = Array.from(this.#pools.values(), ({ objects }) => objects)
    const parsed = [this.#peers, this.#nodes, ...pools].flatMap(objects => [...objects.values()])
    const resources = parsed.flatMap(result => result?.resource ?? [])
    const problems = parsed.flatMap(result => result?.problems ?? [])
    this.#snapshot = {
      ...collect(resources, problems, this.#snapshot),
      services: this.#sorted.map(({ service }) => service),
    }
    this.events.emit('snapshot:changed', this.#snapshot)
  }

  async start(): Promise<Snapshot> {
    return this.#snapshot
  }

  current(): Snapshot {
    return this.#snapshot
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.events.removeAllListeners()
  }
}
