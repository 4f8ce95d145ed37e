import type { Source, SourceEvents } from '@carillon/core'
import { informersOf, type SourceList } from '@carillon/core/unstable'
import { collect, emptySnapshot, type ParsedResource, parseResource, type Snapshot } from '@carillon/model'
import { EventEmitter } from '@carillon/runtime'
import { sameMap } from '@carillon/runtime/unstable'
import { ListCompiler } from './compile/list-compiler.ts'
import { ListedAddresses, type ListVersion } from './listed-addresses.ts'

/** By JSON text. */
type ParsedObjects = ReadonlyMap<string, ParsedResource | undefined>

function parseAll(objects: readonly object[], before?: ParsedObjects): ParsedObjects {
  const parsed = new Map<string, ParsedResource | undefined>()
  for (const object of objects) {
    const text = JSON.stringify(object)
    parsed.set(text, before?.get(text) ?? parseResource(object))
  }
  return before && sameMap(before, parsed) ? before : parsed
}

/** The source behind `setAddresses`. Its snapshot has the nodes and the BGP peers, and `addressList` has the VIPs. */
export class AddressSource implements Source {
  readonly events: EventEmitter<SourceEvents> = new EventEmitter()
  readonly addressList: { revision: string | undefined; informers?: string | undefined } & SourceList
  readonly #addresses = new ListedAddresses()
  #peers: ParsedObjects
  #nodes: ParsedObjects = new Map()
  #hostnames: ReadonlyMap<string, string> = new Map()
  #snapshot: Snapshot = emptySnapshot

  /** @param peers BGPPeers and BFDProfiles */
  constructor(node: string, peers: readonly object[]) {
    const compiler = new ListCompiler(node, this.#addresses)
    this.addressList = { revision: undefined, compile: context => compiler.compile(context, this.#hostnames) }
    this.#peers = parseAll(peers)
    this.#update()
  }

  /** The number of addresses. */
  get size(): number {
    return this.#addresses.size
  }

  /** The `VipSpec.id` of an address. */
  idOf(address: string): string | undefined {
    return this.#addresses.get(address)?.id
  }

  /** Looks up the revisions of the informers behind the revision of a new list. Returns whether they have changed. */
  updateInformers(revision: string | undefined): boolean {
    const before = this.addressList.informers
    this.addressList.informers = informersOf(revision)
    return this.addressList.informers !== before
  }

  /** Returns whether an address has changed. */
  setList(version: ListVersion): boolean {
    this.addressList.revision = version.revision
    const hasChanged = this.#addresses.update(version)
    if (hasChanged) this.events.emit('snapshot:changed', this.#snapshot)
    return hasChanged
  }

  /** @param hostnames the hostname label of each node, if it differs from the name */
  setNodes(nodes: readonly object[], hostnames: ReadonlyMap<string, string>): void {
    const before = this.#nodes
    this.#nodes = parseAll(nodes, before)
    if (!sameMap(hostnames, this.#hostnames)) this.#hostnames = hostnames
    if (this.#nodes !== before) this.#update()
  }

  setPeers(peers: readonly object[]): void {
    const before = this.#peers
    this.#peers = parseAll(peers, before)
    if (this.#peers !== before) this.#update()
  }

  #update(): void {
    const parsed = [...this.#peers.values(), ...this.#nodes.values()]
    const resources = parsed.flatMap(result => result?.resource ?? [])
    const problems = parsed.flatMap(result => result?.problems ?? [])
    this.#snapshot = collect(resources, problems, this.#snapshot)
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
