import { textOf } from '../../fields.ts'
import { clusterOf } from '../../ipam/record-name.ts'
import { type Call, contains, type IpamDatabase, type Reply } from './ipam-database.ts'

/** A server that implements the HTTP contract in docs/kubernetes/address-sources.md. */
export function contractApi(database: IpamDatabase, { method, path, query, headers, body }: Call): Reply {
  if (headers.authorization !== `Bearer ${database.token}`) return [401, { message: 'Invalid token' }]
  const { records, networks } = database
  const name = textOf(body.name)
  if (method === 'GET')
    return [200, records.filter(record => clusterOf(record.name) === query.get('cluster'))]
  const fields = { tenant: textOf(body.tenant) || undefined }
  if (method === 'POST') {
    const from = networks.filter(({ block }) => (body.from as readonly string[]).includes(block))
    const known = records.find(
      candidate => candidate.name === name && from.some(({ block }) => contains(block, candidate.address)),
    )
    const address = known?.address ?? from.flatMap(network => database.firstFree(network, false) ?? [])[0]
    if (address === undefined) return [409, { message: 'no address is free' }]
    if (!known) database.add(address, name, fields)
    return [200, { address }]
  }
  const address = path.split('/')[2] ?? ''
  const record = database.at(address)
  if (method === 'DELETE') {
    if (record?.name !== query.get('name')) return [404]
    database.remove(record)
  } else if (!record) database.add(address, name, fields)
  else if (clusterOf(record.name) === clusterOf(name)) record.name = name
  else return [409, { message: `${address} is recorded for ${record.name}` }]
  return [204]
}
