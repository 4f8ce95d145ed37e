import { type Fields, textOf } from '../../fields.ts'
import {
  type Call,
  contains,
  type IpamDatabase,
  type MockNetwork,
  type MockRecord,
  type Reply,
} from './ipam-database.ts'

const failed = (code: number, message: string): Reply => [code, { code, success: false, message }]
const found = (data: unknown): Reply => [200, { code: 200, success: true, data }]
const listed = (data: readonly object[], empty: string): Reply =>
  data.length > 0 ? found(data) : failed(404, empty)

const sectionsOf = ({ vrfs }: IpamDatabase): readonly string[] => ['Customers', ...vrfs]

/** A record belongs to the first subnet of its section that contains it, and has its prefix length if any subnet has. */
function subnetOf(
  { networks }: IpamDatabase,
  { address, vrf, prefixLength }: MockRecord,
): MockNetwork | undefined {
  const candidates = networks.filter(network => network.vrf === vrf && contains(network.block, address))
  return candidates.find(network => network.prefixLength === prefixLength) ?? candidates[0]
}

const showSubnet = (database: IpamDatabase, { id, vrf = 'Customers' }: MockNetwork): Fields => ({
  id,
  sectionId: sectionsOf(database).indexOf(vrf) + 1,
  vrfId: null,
})

const showRecord = (database: IpamDatabase, record: MockRecord): Fields => ({
  id: record.id,
  subnetId: subnetOf(database, record)?.id,
  ip: record.address,
  hostname: record.name || null,
  description: record.description || null,
  owner: record.tenant ?? null,
  deviceId: record.isAssigned ? 1 : null,
  note: record.note || null,
  custom_ticket: record.ticket ?? null,
})

const fieldsIn = (body: Fields): Partial<MockRecord> => ({
  ...('hostname' in body && { name: textOf(body.hostname) }),
  ...('description' in body && { description: textOf(body.description) }),
  ...('owner' in body && { tenant: textOf(body.owner) }),
  ...('note' in body && { note: textOf(body.note) }),
  ...('custom_ticket' in body && { ticket: textOf(body.custom_ticket) }),
})

function create(database: IpamDatabase, subnetId: unknown, body: Fields): Reply {
  const subnet = database.networks.find(({ id }) => `${id}` === `${subnetId}`)
  if (!subnet) return failed(404, 'Invalid subnet Id')
  const { vrf, prefixLength } = subnet
  const address = textOf(body.ip) || database.firstFree(subnet, false)
  if (address === undefined) return failed(404, 'No free addresses found')
  if (database.at(address, vrf)) return failed(409, 'IP address already exists')
  if (database.isTicketRequired && !('custom_ticket' in body))
    return failed(
      500,
      "SQLSTATE[HY000]: General error: 1364 Field 'custom_ticket' doesn't have a default value",
    )
  const { id } = database.add(address, '', { vrf, prefixLength, ...fieldsIn(body) })
  return [
    201,
    { code: 201, success: true, message: 'Address created', id: `${id}`, ...(!body.ip && { data: address }) },
  ]
}

/** The REST API of phpIPAM 1.7.4 behind nginx. `ipam-mocks.test.ts` compares it with the responses of a real server. */
export function phpIpamApi(database: IpamDatabase, { method, path, headers, body }: Call): Reply {
  if (headers['content-type'] === undefined) return failed(415, 'Invalid Content type ')
  if (headers.token !== database.token) return failed(401, 'Unauthorized')
  const [, controller, first, second, third] = path.split('/')
  const listRecords = (isListed: (record: MockRecord) => boolean, empty: string): Reply =>
    listed(
      database.records.filter(isListed).map(record => showRecord(database, record)),
      empty,
    )
  if (controller === 'sections') return found(sectionsOf(database).map((name, i) => ({ id: i + 1, name })))
  if (controller === 'subnets') {
    const subnets = database.networks.filter(({ id, block }) =>
      first === 'cidr' ? block === `${second}/${third}` : `${id}` === first,
    )
    const shown = subnets.map(subnet => showSubnet(database, subnet))
    if (first === 'cidr' || subnets.length === 0) return listed(shown, 'No subnets found')
    if (second !== 'addresses') return found(shown[0])
    return listRecords(record => subnetOf(database, record) === subnets[0], 'No addresses found')
  }
  if (first === 'search')
    return listRecords(
      record => record.address === second && !!subnetOf(database, record),
      'Address not found',
    )
  if (method === 'POST') return create(database, first === 'first_free' ? second : body.subnetId, body)
  const record = database.records.find(({ id }) => `${id}` === first)
  if (!record) return failed(404, 'Address does not exist')
  if (method === 'DELETE') database.remove(record)
  else Object.assign(record, fieldsIn(body))
  return [
    200,
    { code: 200, success: true, message: method === 'DELETE' ? 'Address deleted' : 'Address updated' },
  ]
}
