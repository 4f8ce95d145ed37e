// Records the responses that the NetBox mock must reproduce. Needs a new, empty NetBox with MAX_PAGE_SIZE = 4, and a superuser's token:
//
//   NETBOX_URL=http://127.0.0.1:8000 NETBOX_TOKEN=nbt_… node scripts/record-netbox.mjs && npm run fix
import { writeFileSync } from 'node:fs'
import { defined } from './lib/defined.mjs'
import { at } from './lib/project.mjs'

const url = defined(process.env.NETBOX_URL, 'NETBOX_URL')
const superuser = defined(process.env.NETBOX_TOKEN, 'NETBOX_TOKEN')

/** The fields that Carillon reads or writes, and those of errors. */
const keys = [
  ...['count', 'next', 'results', 'id', 'name', 'prefix', 'start_address', 'address', 'vrf', 'tenant'],
  ...[
    'assigned_object_id',
    'dns_name',
    'description',
    'comments',
    'custom_fields',
    'ticket',
    'detail',
    '__all__',
  ],
]

/**
 * @param {string} method
 * @param {string} path
 * @param {object} [body]
 * @param {string} [token]
 */
async function send(method, path, body, token = superuser) {
  const authorization = `${token.startsWith('nbt_') ? 'Bearer' : 'Token'} ${token}`
  const response = await fetch(url + path, {
    method,
    headers: { authorization, accept: 'application/json', 'content-type': 'application/json' },
    body: body ? JSON.stringify(body) : null,
  })
  const isJson = response.headers.get('content-type')?.includes('json')
  return { status: response.status, body: isJson ? JSON.parse(await response.text()) : undefined }
}

/**
 * @param {string} path
 * @param {object} fields
 */
async function create(path, fields) {
  const { status, body } = await send('POST', `/api/${path}/`, fields)
  if (status !== 201) throw new Error(`POST /api/${path}/ answers ${status}: ${JSON.stringify(body)}`)
  return body
}

const { body: netbox } = await send('GET', '/api/status/')
if ((await send('GET', '/api/ipam/prefixes/')).body.count !== 0)
  throw new Error(`${url} is not an empty NetBox`)

// ipam-mocks.test.ts puts the same objects into the mock.
for (const name of ['dmz', 'lab']) await create('ipam/vrfs', { name })
for (const name of ['shop', 'office']) await create('tenancy/tenants', { name, slug: name })
await create('ipam/prefixes', { prefix: '192.0.2.0/30', vrf: 1, tenant: 1 })
await create('ipam/prefixes', { prefix: '192.0.2.0/30', vrf: 2 })
await create('ipam/prefixes', { prefix: '198.51.100.0/24', is_pool: true })
await create('ipam/prefixes', { prefix: '2001:db8:1::/64' })
await create('ipam/ip-ranges', { start_address: '198.51.100.5/24', end_address: '198.51.100.9/24' })
await create('dcim/sites', { name: 'ams', slug: 'ams' })
await create('virtualization/virtual-machines', { name: 'db1', site: 1 })
await create('virtualization/interfaces', { name: 'eth0', virtual_machine: 1 })
await create('ipam/ip-addresses', {
  address: '198.51.100.1/24',
  dns_name: 'db1.ams.prod',
  assigned_object_type: 'virtualization.vminterface',
  assigned_object_id: 1,
})
await create('ipam/ip-addresses', { address: '192.0.2.2/32', dns_name: 'old.shop.prod' })
await create('extras/custom-fields', { name: 'ticket', type: 'text', object_types: ['ipam.ipaddress'] })
const user = await create('users/users', { username: 'reader', password: `Aa1${crypto.randomUUID()}` })
await create('users/permissions', {
  name: 'view',
  object_types: ['ipam.ipaddress'],
  actions: ['view'],
  users: [user.id],
})
const reader = await create('users/tokens', { user: user.id })
const tokens = { reader: `nbt_${reader.key}.${reader.token}`, invalid: '0'.repeat(40) }

/** @type {object[]} */
const exchanges = []
/**
 * @param {string} method
 * @param {string} path
 * @param {object} [body]
 * @param {{ token?: keyof typeof tokens, isTicketRequired?: boolean }} [options]
 */
async function record(method, path, body, { token, isTicketRequired } = {}) {
  const response = await send(method, path, body, token && tokens[token])
  const text = JSON.stringify(response.body, keys)?.replace(/"next":"[^"]*(offset=\d+)[^"]*"/, '"next":"$1"')
  exchanges.push({
    method,
    path,
    body,
    token,
    isTicketRequired,
    status: response.status,
    response: text && JSON.parse(text),
  })
}

const addresses = '/api/ipam/ip-addresses/'
const web = { status: 'active', dns_name: 'web.shop.prod', comments: 'carillon.io/cluster=prod' }
await record('GET', '/api/ipam/prefixes/?prefix=192.0.2.0/30')
await record('GET', '/api/ipam/prefixes/?prefix=203.0.113.0/24')
await record('GET', '/api/ipam/prefixes/?contains=198.51.100.16/28')
await record('GET', '/api/ipam/ip-ranges/?start_address=198.51.100.5&end_address=198.51.100.9')
await record('POST', '/api/ipam/prefixes/1/available-ips/', web)
await record('POST', '/api/ipam/prefixes/2/available-ips/', { ...web, tenant: { slug: 'office' } })
await record('POST', '/api/ipam/prefixes/3/available-ips/', { ...web, tenant: 1 })
await record('POST', '/api/ipam/prefixes/4/available-ips/', web)
await record('POST', '/api/ipam/ip-ranges/1/available-ips/', web)
await record('PATCH', `${addresses}2/`, {
  address: '192.0.2.2/30',
  vrf: 1,
  tenant: 1,
  comments: web.comments,
})
await record('POST', '/api/ipam/prefixes/1/available-ips/', web)
await record('POST', addresses, { ...web, address: '192.0.2.1/30', vrf: 1 })
await record('POST', addresses, { ...web, address: '198.51.100.1/24' })
await record('POST', addresses, { ...web, address: '198.51.100.77/24', tenant: { slug: 'unknown' } })
await record('GET', `${addresses}?address=192.0.2.1`)
await record('GET', `${addresses}?parent=198.51.100.0/31&dns_name__iew=.ams.prod`)
await record('GET', `${addresses}?dns_name__iew=.prod&limit=1000&offset=7`)
await record('DELETE', `${addresses}3/`, undefined, { token: 'reader' })
await record('DELETE', `${addresses}3/`)
await record('DELETE', `${addresses}3/`)
await record('GET', addresses, undefined, { token: 'invalid' })
await record('GET', `/api${addresses}`)
await send('PATCH', '/api/extras/custom-fields/1/', { required: true })
const required = { isTicketRequired: true }
await record('POST', '/api/ipam/prefixes/1/available-ips/', web, required)
await record(
  'POST',
  '/api/ipam/prefixes/1/available-ips/',
  { ...web, custom_fields: { ticket: 'T-1' } },
  required,
)

writeFileSync(
  at('packages/kubernetes/src/test-support/ipam/netbox-responses.json'),
  `${JSON.stringify({ version: netbox['netbox-version'], exchanges })}\n`,
)
