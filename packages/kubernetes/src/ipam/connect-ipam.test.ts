import { FakeClock } from '@carillon/runtime/testing'
import { afterEach, describe, expect, it } from 'vitest'
import { certificates } from '../test-support/certificates.ts'
import { MockIpam } from '../test-support/ipam/mock-ipam.ts'
import { KubeconfigFolder } from '../test-support/kubeconfig-folder.ts'
import { connectIpam, type IpamKind } from './connect-ipam.ts'

const open: (AsyncDisposable | Disposable)[] = []
afterEach(async () => {
  for (const one of open.splice(0).reverse())
    if (Symbol.asyncDispose in one) await one[Symbol.asyncDispose]()
    else one[Symbol.dispose]()
})

const block = '10.0.0.0/29'
const unavailable = (text: string) =>
  expect.objectContaining({ code: 'IPAM_UNAVAILABLE', message: expect.stringContaining(text) })
const refused = (text: string) =>
  expect.objectContaining({ code: 'IPAM_REFUSED', message: expect.stringContaining(text) })

interface Setup {
  readonly ca?: string
  readonly cert?: string
  readonly key?: string
  readonly path?: string
}

async function connected(kind: IpamKind, setup: Setup = {}) {
  const { ca = certificates.caOne, cert = certificates.serverOne, key = certificates.serverOneKey } = setup
  const [mock, folder] = [new MockIpam(kind), new KubeconfigFolder()]
  mock.addNetwork(block)
  folder.write('token', 'secret\n')
  folder.write('ca.crt', ca)
  const server = await mock.listen({ cert, key })
  const url = `${server.url}/base${setup.path ?? ''}`
  const ipam = connectIpam({ kind, url, folder: folder.path, clock: new FakeClock() })
  open.push(folder, server, ipam)
  return { mock, server, folder, ipam }
}

describe.each(['http', 'netbox', 'phpipam'] as const)('%s', kind => {
  it('allocates free IPs until the block is full, and lists those of the cluster', async () => {
    const { mock, ipam } = await connected(kind)
    expect(await ipam.list('prod', [block])).toEqual(new Map())
    mock.add('10.0.0.1', 'db1.example.com')
    mock.add('10.0.0.2', 'web.shop.eu.prod')
    const expected = new Map([3, 4, 5, 6].map(host => [`10.0.0.${host}`, `s${host}.shop.prod`]))
    for (const [address, name] of expected) expect(await ipam.take(name, [block])).toBe(address)
    await expect(ipam.take('e.shop.prod', [block])).rejects.toEqual(refused('no address is free'))
    expect(await ipam.list('prod', [block])).toEqual(expected)
  })

  it('records and renames an IP idempotently, unless the IP has a foreign record', async () => {
    const { mock, ipam } = await connected(kind)
    mock.add('10.0.0.1', 'db1.example.com')
    await ipam.keep('a.shop.prod', '10.0.0.2', block)
    await ipam.keep('a.shop.prod', '10.0.0.2', block)
    await ipam.keep('b.shop.prod', '10.0.0.2', block)
    await expect(ipam.keep('a.shop.prod', '10.0.0.1', block)).rejects.toEqual(refused('db1.example.com'))
    expect(mock.names()).toEqual({ '10.0.0.1': 'db1.example.com', '10.0.0.2': 'b.shop.prod' })
  })

  it('deletes a record idempotently, and only if it has the name of the Service', async () => {
    const { mock, ipam } = await connected(kind)
    mock.add('10.0.0.1', 'db1.example.com')
    await ipam.keep('a.shop.prod', '10.0.0.2', block)
    await ipam.giveBack('a.shop.prod', '10.0.0.1')
    await ipam.giveBack('a.shop.prod', '10.0.0.2')
    await ipam.giveBack('a.shop.prod', '10.0.0.2')
    expect(mock.names()).toEqual({ '10.0.0.1': 'db1.example.com' })
  })

  it('reports why a token is rejected, without showing the token, and reloads the file', async () => {
    const { mock, folder, ipam } = await connected(kind)
    mock.token = 'rotated'
    const attempt = ipam.take('a.shop.prod', [block])
    await expect(attempt).rejects.toEqual(unavailable('does not accept the token'))
    await expect(attempt).rejects.toThrow(
      /(GET|POST) https:.* returned 40[13]: (Invalid (v1 )?token|Unauthorized)$/,
    )
    await expect(attempt).rejects.not.toThrow('secret')
    folder.write('token', 'rotated')
    expect(await ipam.take('a.shop.prod', [block])).toBe('10.0.0.1')
  })

  it('is unavailable while the server fails or is down', async () => {
    const { mock, server, ipam } = await connected(kind)
    mock.proxy = () => [503, { message: 'maintenance' }]
    await expect(ipam.list('prod', [block])).rejects.toEqual(unavailable('returned 503: maintenance'))
    await server[Symbol.asyncDispose]()
    await expect(ipam.list('prod', [block])).rejects.toEqual(unavailable('cannot be reached'))
  })

  it('does not take the 404 of a proxy for an empty IPAM', async () => {
    const { mock, ipam } = await connected(kind)
    mock.proxy = () => [404, '<html>Not Found</html>']
    await expect(ipam.list('prod', [block])).rejects.toEqual(unavailable('the URL of'))
  })
})

it('accepts an intermediate CA in ca.crt, and no certificate of another CA', async () => {
  const server = { cert: certificates.serverOfIntermediate, key: certificates.serverOfIntermediateKey }
  const trusting = await connected('http', { ...server, ca: certificates.intermediateCa })
  expect(await trusting.ipam.take('a.shop.prod', [block])).toBe('10.0.0.1')
  const other = await connected('http', { ca: certificates.intermediateCa })
  await expect(other.ipam.take('a.shop.prod', [block])).rejects.toEqual(unavailable('certificate'))
})

it('explains that the URL of NetBox must not end in /api/', async () => {
  const { ipam } = await connected('netbox', { path: '/api/' })
  await expect(ipam.list('prod', [block])).rejects.toEqual(unavailable('without /api/'))
})

it('passes the settings of a pool to a server of the HTTP contract', async () => {
  const { mock, ipam } = await connected('http')
  const bodies: unknown[] = []
  mock.proxy = ({ body }, forward) => {
    bodies.push(body)
    return forward()
  }
  const settings = { vrf: 'dmz', tenant: 'shop', fields: { ticket: 'T-1' } }
  await ipam.take('a.shop.prod', [block])
  await ipam.take('b.shop.prod', [block], { ...settings, signal: new AbortController().signal })
  await ipam.keep('c.shop.prod', '10.0.0.5', block, settings)
  expect(bodies).toEqual([
    { name: 'a.shop.prod', from: [block] },
    { name: 'b.shop.prod', from: [block], ...settings },
    { name: 'c.shop.prod', ...settings },
  ])
})
