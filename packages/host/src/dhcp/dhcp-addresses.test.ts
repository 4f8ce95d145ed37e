import { mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { MemoryDhcpServer } from '@carillon/dhcp/testing'
import { FakeClock, MemoryNetwork, RecordingLogger, seededRandom } from '@carillon/runtime/testing'
import { afterEach, beforeEach, expect, it, vi } from 'vitest'
import { DhcpAddresses } from './dhcp-addresses.ts'

let folder = ''
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'carillon-test-'))
  vi.stubEnv('STATE_DIRECTORY', join(folder, 'state'))
})
afterEach(() => {
  vi.unstubAllEnvs()
  rmSync(folder, { recursive: true, force: true })
})

/** A host, and a server that leases two addresses. */
async function lab() {
  const clock = new FakeClock(new Date())
  const random = seededRandom(1)
  const network = new MemoryNetwork({ clock, random })
  const [host, far] = [network.host('node-a'), network.host('server')]
  for (const one of [host, far]) one.setLink({ name: 'eth0' })
  const pool = ['10.0.0.50', '10.0.0.51']
  const server = await MemoryDhcpServer.open({
    network: far,
    clock,
    address: '10.0.0.1',
    pool,
    leaseTime: 600,
  })
  const context = {
    node: 'node-a',
    network: host,
    interface: 'eth0',
    log: new RecordingLogger(),
    clock,
    random,
  }
  const open = async (): Promise<DhcpAddresses> => {
    const leases = new DhcpAddresses(['dhcp:web', 'dhcp:mail'])
    await leases.open(context)
    return leases
  }
  return { clock, host, server, open }
}

it('restores its leases after a restart, even without a DHCP server', async () => {
  const { clock, server, open } = await lab()
  const first = await open()
  expect([...first.current]).toEqual([])
  const changed = vi.fn()
  first.watch(changed)
  await clock.advanceAsync(10_000)
  expect(changed).toHaveBeenCalledTimes(2)
  const { current } = first
  expect([...current.keys(), ...[...current.values()].toSorted()]).toEqual([
    'dhcp:web',
    'dhcp:mail',
    '10.0.0.50',
    '10.0.0.51',
  ])
  expect(first.status()).toMatchObject([
    { name: 'dhcp:web', address: current.get('dhcp:web'), failing: false },
    { name: 'dhcp:mail' },
  ])
  await first[Symbol.asyncDispose]()
  server.isOff = true
  await using again = await open()
  await clock.advanceAsync(10_000)
  expect(again.current).toEqual(current)
})

it('reports why a lease is missing, until it is acquired', async () => {
  const { clock, host, open } = await lab()
  host.removeLink('eth0')
  await using leases = await open()
  await clock.advanceAsync(10_000)
  expect(leases.status()[0]?.problem).toBe('no interface for DHCP: eth0 is missing or down')
  host.setLink({ name: 'eth0' })
  await clock.advanceAsync(10_000)
  expect(leases.status()[0]).not.toHaveProperty('problem')
})

it.each(['', '{', 'null', '{"dhcp:web":null}', '{"dhcp:web":{"address":"10.0.0.300","until":"soon"}}'])(
  'requests new leases if the stored leases are corrupt: %s',
  async text => {
    const { clock, open } = await lab()
    const first = await open()
    await clock.advanceAsync(10_000)
    await first[Symbol.asyncDispose]()
    const [name = ''] = readdirSync(join(folder, 'state'))
    writeFileSync(join(folder, 'state', name), text)
    await using again = await open()
    await clock.advanceAsync(10_000)
    expect(again.current).toEqual(first.current)
  },
)
