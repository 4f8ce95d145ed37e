import { type Fields, fieldsOf, textOf } from '../../fields.ts'
import { rangeOfBlock } from '../../ipam/block.ts'
import {
  type Call,
  contains,
  type IpamDatabase,
  type MockNetwork,
  type MockRecord,
  type Reply,
} from './ipam-database.ts'

/** A `MAX_PAGE_SIZE` that makes even small tests paginate. */
const maxPageSize = 4

const hostOf = (address: unknown): string => textOf(address).replace(/\/.*/, '')

function related(names: readonly string[], name: string | undefined): Fields | null {
  return name === undefined ? null : { id: names.indexOf(name) + 1, name, description: '' }
}

function page(results: readonly object[], query: URLSearchParams): Reply {
  const offset = Number(query.get('offset') ?? 0)
  const end = offset + Math.min(Number(query.get('limit') ?? maxPageSize), maxPageSize)
  const next = end < results.length ? `offset=${end}` : null
  return [200, { count: results.length, next, results: results.slice(offset, end) }]
}

/** Keeps the objects that pass all filters of the query. NetBox ignores filters that it does not know. */
function filtered<T>(
  objects: readonly T[],
  query: URLSearchParams,
  filters: Readonly<Record<string, (object: T, value: string) => boolean>>,
): readonly T[] {
  return objects.filter(object => [...query].every(([name, value]) => filters[name]?.(object, value) ?? true))
}

function showRecord({ vrfs, tenants }: IpamDatabase, record: MockRecord): Fields {
  return {
    id: record.id,
    address: `${record.address}/${record.prefixLength}`,
    vrf: related(vrfs, record.vrf),
    tenant: related(tenants, record.tenant),
    assigned_object_id: record.isAssigned ? 1 : null,
    dns_name: record.name,
    ...(record.status && { status: { value: record.status } }),
    ...(record.created && { created: record.created }),
    description: record.description,
    comments: record.note,
    custom_fields: { ticket: record.ticket ?? null },
  }
}

function listNetworks(database: IpamDatabase, kind: string, query: URLSearchParams): Reply {
  const networks = filtered(
    database.networks.filter(({ block }) => block.includes('-') === (kind === 'ip-ranges')),
    query,
    {
      prefix: ({ block }, value) => block === value,
      start_address: ({ block }, value) => block.split('-')[0] === value,
      end_address: ({ block }, value) => block.split('-')[1] === value,
      contains: ({ block }, value) =>
        contains(block, hostOf(value)) && rangeOfBlock(value).last <= rangeOfBlock(block).last,
    },
  )
  const show = ({ id, block, prefixLength, vrf, tenant }: MockNetwork): Fields => ({
    id,
    ...(kind === 'prefixes'
      ? { prefix: block }
      : { start_address: `${block.split('-')[0]}/${prefixLength}` }),
    vrf: related(database.vrfs, vrf),
    tenant: related(database.tenants, tenant),
    description: '',
    comments: '',
    custom_fields: {},
  })
  return page(networks.map(show), query)
}

/** Validates a request body, and then creates or updates a record. */
function save(database: IpamDatabase, body: Fields, before?: MockRecord): Reply {
  const { vrfs, tenants } = database
  const { slug } = fieldsOf(body.tenant)
  if (slug !== undefined && !tenants.includes(textOf(slug)))
    return [400, { tenant: [`Related object not found using the provided attributes: {'slug': '${slug}'}`] }]
  const address = before?.address ?? hostOf(body.address)
  const { ticket } = fieldsOf(body.custom_fields)
  const fields: Partial<MockRecord> = {
    ...('address' in body && { prefixLength: Number(textOf(body.address).split('/')[1]) }),
    ...('vrf' in body && { vrf: vrfs[Number(body.vrf) - 1] }),
    ...('tenant' in body && { tenant: textOf(slug) || tenants[Number(body.tenant) - 1] }),
    ...('dns_name' in body && { name: textOf(body.dns_name) }),
    ...('description' in body && { description: textOf(body.description) }),
    ...('comments' in body && { note: textOf(body.comments) }),
    ...(ticket !== undefined && { ticket: textOf(ticket) }),
  }
  const after = { ...before, ...fields }
  if (database.isTicketRequired && after.ticket === undefined)
    return [400, { __all__: ["Invalid value for custom field 'ticket': Required field cannot be empty."] }]
  const duplicate = database.at(address, after.vrf)
  if (duplicate && duplicate !== before) {
    const table = after.vrf === undefined ? 'global table' : `VRF ${after.vrf}`
    return [
      400,
      { address: [`Duplicate IP address found in ${table}: ${address}/${duplicate.prefixLength}`] },
    ]
  }
  if (before) return [200, showRecord(database, Object.assign(before, fields))]
  return [201, showRecord(database, database.add(address, '', fields))]
}

/** NetBox's REST API. `ipam-mocks.test.ts` compares it with the responses of a real server. */
export function netBoxApi(database: IpamDatabase, { method, path, query, headers, body }: Call): Reply {
  if (headers.authorization !== `Token ${database.token}`) return [403, { detail: 'Invalid v1 token' }]
  const [, kind, id, action] = /^\/api\/ipam\/([a-z-]+)\/(?:(\d+)\/)?(?:([a-z-]+)\/)?$/.exec(path) ?? []
  if (kind === undefined) return [404, '<!DOCTYPE html>']
  if (action === 'available-ips') {
    const network = database.networks.find(
      candidate => `${candidate.id}` === id && candidate.block.includes('-') === (kind === 'ip-ranges'),
    )
    if (!network) return [404, { detail: 'No Prefix matches the given query.' }]
    const free = database.firstFree(network)
    if (!free) return [409, { detail: 'Insufficient resources are available to satisfy the request' }]
    const vrf = related(database.vrfs, network.vrf)?.id
    return save(database, { ...body, address: `${free}/${network.prefixLength}`, vrf })
  }
  if (kind !== 'ip-addresses') return listNetworks(database, kind, query)
  if (method === 'POST') return save(database, body)
  if (id === undefined) {
    const records = filtered(database.records, query, {
      address: ({ address }, value) => address === value,
      parent: ({ address }, value) => contains(value, address),
      dns_name: ({ name }, value) => name === value,
      dns_name__iew: ({ name }, value) => name.endsWith(value),
    })
    return page(
      records.map(record => showRecord(database, record)),
      query,
    )
  }
  if (method === 'DELETE' && !database.mayDelete)
    return [403, { detail: 'You do not have permission to perform this action.' }]
  const record = database.records.find(candidate => `${candidate.id}` === id)
  if (!record) return [404, { detail: 'No IPAddress matches the given query.' }]
  if (method === 'PATCH') return save(database, body, record)
  database.remove(record)
  return [204]
}
