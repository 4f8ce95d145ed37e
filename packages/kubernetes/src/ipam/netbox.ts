import { type Clock, canonicalAddress } from '@carillon/runtime'
import { type Fields, fieldsOf, scalarOf, textOf } from '../fields.ts'
import {
  cachedByScope,
  type IpamBackend,
  missingFields,
  type RecordContent,
  type Scope,
  type StoredRecord,
} from './backend.ts'
import { coveringCidr, isRange } from './block.ts'
import { refused, unavailable } from './errors.ts'
import { type IpamClient, listOf } from './ipam-client.ts'

/** NetBox's default `MAX_PAGE_SIZE`. */
const pageSize = 1000

/** The prefix or IP range from which the records of a block inherit. */
interface Parent {
  /** Absent if the block is only part of a prefix, or is unknown to NetBox. Such a block has no `available-ips`. */
  readonly path?: string
  /** Null: the global table. */
  readonly vrf: unknown
  readonly tenant: unknown
  /** Absent: records are host addresses. */
  readonly prefixLength?: number
}

/** The parent of a block, or why the block cannot be used. */
type Lookup = Parent | { readonly error: string }

const idOf = (related: unknown): unknown => fieldsOf(related).id ?? null
const hostOf = (address: unknown): string => canonicalAddress(textOf(address).replace(/\/.*/, '')) ?? ''
const lengthOf = (cidr: unknown): number => Number(textOf(cidr).split('/')[1])
const hostLengthOf = (address: string): number => (address.includes(':') ? 128 : 32)
const vrfNameOf = ({ vrf }: Fields): string => textOf(fieldsOf(vrf).name) || 'Global'

const isInVrf = (object: Fields, vrf: string | undefined): boolean =>
  vrf === undefined || vrf === vrfNameOf(object) || vrf === fieldsOf(object.vrf).rd

/** Whether a record is active, and has nothing but a DNS name. Custom fields are ignored, because they can have defaults. */
const isBare = ({ status, description, comments, role, tenant, nat_inside, tags }: Fields): boolean =>
  (fieldsOf(status).value ?? 'active') === 'active' &&
  ![description, comments, role, tenant, nat_inside, Array.isArray(tags) && tags.length].some(Boolean)

/** The records in the parent's VRF, and host addresses that may have been left in the global table by mistake. */
function recordsIn(parent: Parent | undefined, objects: readonly Fields[]): readonly StoredRecord[] {
  return objects.flatMap(fields => {
    const address = hostOf(fields.address)
    const isMisplaced = parent !== undefined && idOf(fields.vrf) !== parent.vrf
    if (isMisplaced && (idOf(fields.vrf) !== null || lengthOf(fields.address) !== hostLengthOf(address)))
      return []
    return {
      id: scalarOf(fields.id),
      address,
      name: textOf(fields.dns_name),
      note: textOf(fields.comments),
      isAssigned: (fields.assigned_object_id ?? null) !== null,
      isMisplaced,
      ...(isBare(fields) && { bare: { createdAt: Date.parse(textOf(fields.created)) } }),
      fields,
    }
  })
}

/** The tenant and the extra fields of a record. */
const poolFields = (parent: Parent, { tenant, fields }: Scope): Fields => ({
  ...(parent.tenant !== null && { tenant: parent.tenant }),
  ...(tenant !== undefined && { tenant: { slug: tenant } }),
  ...fields,
})

const contentFields = ({ name, note }: RecordContent): Fields => ({ dns_name: name, comments: note })

const placeFields = (address: string, { vrf, prefixLength = hostLengthOf(address) }: Parent): Fields => ({
  address: `${address}/${prefixLength}`,
  ...(vrf !== null && { vrf }),
})

/** NetBox's REST API. Blocks are prefixes or IP ranges, and NetBox picks free IPs under its own lock (`available-ips`). */
export class NetBox implements IpamBackend {
  readonly noteField = 'comments'
  readonly reservedFields: readonly string[] = [
    'id',
    'address',
    'vrf',
    'dns_name',
    'assigned_object_type',
    'assigned_object_id',
  ]
  readonly #client: IpamClient
  readonly #lookUp: (scope: Scope) => Promise<Lookup>

  constructor(client: IpamClient, clock: Clock) {
    this.#client = client
    this.#lookUp = cachedByScope(clock, (block, vrf) => this.#findParent(block, vrf))
  }

  async list(cluster: string, scope: Scope): Promise<readonly StoredRecord[]> {
    const parent = await this.#lookUp(scope)
    if ('error' in parent) return []
    const filter = { parent: coveringCidr(scope.block), dns_name__iew: `.${cluster}` }
    return recordsIn(parent, await this.#objects('ip-addresses', filter))
  }

  async find(address: string, scope?: Scope): Promise<readonly StoredRecord[]> {
    return recordsIn(scope && (await this.#parent(scope)), await this.#objects('ip-addresses', { address }))
  }

  async allocate(content: RecordContent, scope: Scope): Promise<string | undefined> {
    const { block, signal } = scope
    const parent = await this.#parent(scope)
    if (parent.path === undefined)
      throw refused(`NetBox has no ${isRange(block) ? 'IP range' : 'prefix'} ${block}`)
    const { status, value } = await this.#client.send('POST', `${parent.path}available-ips/`, {
      body: { status: 'active', ...poolFields(parent, scope), ...contentFields(content) },
      expect: response => response.status === 409,
      signal,
    })
    if (status === 409) return undefined
    const address = hostOf(fieldsOf(value).address)
    if (address === '') throw unavailable(`the response of NetBox for ${block} has no address`)
    return address
  }

  async create(address: string, content: RecordContent, scope: Scope): Promise<void> {
    const parent = await this.#parent(scope)
    const body = {
      status: 'active',
      ...poolFields(parent, scope),
      ...placeFields(address, parent),
      ...contentFields(content),
    }
    await this.#client.send('POST', '/api/ipam/ip-addresses/', { body, signal: scope.signal })
  }

  async update(record: StoredRecord, content: RecordContent, scope: Scope): Promise<void> {
    const { id, address, fields } = record
    const parent = await this.#parent(scope)
    const body = {
      ...missingFields(poolFields(parent, scope), fields),
      ...(lengthOf(fields.address) === hostLengthOf(address) && placeFields(address, parent)),
      ...contentFields(content),
    }
    await this.#client.send('PATCH', `/api/ipam/ip-addresses/${id}/`, { body, signal: scope.signal })
  }

  async delete({ id }: StoredRecord, signal?: AbortSignal): Promise<void> {
    await this.#client.send('DELETE', `/api/ipam/ip-addresses/${id}/`, {
      expect: ({ status }) => status === 404,
      signal,
    })
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#client[Symbol.asyncDispose]()
  }

  async #parent(scope: Scope): Promise<Parent> {
    const parent = await this.#lookUp(scope)
    if ('error' in parent) throw refused(parent.error)
    return parent
  }

  /** The prefix or IP range that equals the block, or else the longest prefix that contains the block. */
  async #findParent(block: string, vrf: string | undefined): Promise<Lookup> {
    const [start_address = '', end_address = ''] = block.split('-')
    const kind = isRange(block) ? 'ip-ranges' : 'prefixes'
    const search = async (where: string, filter: Readonly<Record<string, string>>): Promise<Fields[]> =>
      (await this.#objects(where, filter)).filter(object => isInVrf(object, vrf))
    const equal = await search(kind, isRange(block) ? { start_address, end_address } : { prefix: block })
    const candidates = equal.length > 0 ? equal : await search('prefixes', { contains: coveringCidr(block) })
    const length = (object: Fields): number => lengthOf(object.prefix ?? object.start_address)
    const [best] = candidates.sort((a, b) => length(b) - length(a))
    if (!best)
      return vrf === undefined
        ? { vrf: null, tenant: null }
        : { error: `NetBox has no ${block} in VRF "${vrf}"` }
    const ties = candidates.filter(object => equal.length > 0 || length(object) === length(best))
    if (ties.some(object => idOf(object.vrf) !== idOf(best.vrf)))
      return {
        error: `NetBox has ${block} in several VRFs (${ties.map(vrfNameOf).join(', ')}): name one in the annotation carillon.io/ipam-vrf of the pool`,
      }
    return {
      ...(equal.length > 0 && { path: `/api/ipam/${kind}/${scalarOf(best.id)}/` }),
      vrf: idOf(best.vrf),
      tenant: idOf(best.tenant),
      prefixLength: length(best),
    }
  }

  /** All pages of a list. */
  async #objects(kind: string, filter: Readonly<Record<string, string>>): Promise<readonly Fields[]> {
    const { server } = this.#client
    const objects: Fields[] = []
    for (;;) {
      const query = new URLSearchParams({ ...filter, limit: `${pageSize}`, offset: `${objects.length}` })
      const { status, value } = await this.#client.send('GET', `/api/ipam/${kind}/?${query}`, {
        expect: response => response.status === 404,
      })
      const { results, next } = fieldsOf(value)
      if (!Array.isArray(results))
        throw unavailable(
          `${server} returned ${status} without a list for /api/ipam/${kind}/: use the URL of NetBox, without /api/`,
        )
      objects.push(...listOf(results))
      if (!next || results.length === 0) return objects
    }
  }
}
