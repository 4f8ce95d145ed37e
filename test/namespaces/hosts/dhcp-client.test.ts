import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { RecordingLogger } from '@carillon/core/testing'
import { Lease, type LeaseOptions } from '@carillon/dhcp'
import { systemNetwork } from '@carillon/sockets'
import { afterEach, beforeEach, expect, it } from 'vitest'
import { eventually } from '../../support/eventually.ts'
import { type DhcpProgram, dhcp6Programs, dhcpPrograms } from '../../support/lab/dhcp-servers.ts'
import { Namespace, ready } from '../../support/lab/namespace.ts'
import { describeLab } from '../../support/lab/needs.ts'

const [dnsmasq, kea] = dhcpPrograms as readonly [DhcpProgram, DhcpProgram]
const [dnsmasq6] = dhcp6Programs as readonly [DhcpProgram]
/** 130 bytes as a client identifier. */
const longName = 'n'.repeat(129)

describeLab('DHCP client with dnsmasq and Kea', ['dnsmasq', 'kea-dhcp4', 'kea-dhcp6', 'nft', 'ss'], () => {
  let folder = ''
  let bridge: Namespace
  /** The namespace in which the test thread runs. */
  let host: Namespace
  let namespaces: Namespace[] = []
  let servers: ChildProcess[] = []
  let leases: Lease[] = []

  async function connect(name: string, ...addresses: readonly string[]): Promise<Namespace> {
    const namespace = new Namespace(name)
    namespaces.push(namespace)
    namespace.ip('link', 'add', 'eth0', 'type', 'veth', 'peer', 'name', `to-${name}`, 'netns', bridge.name)
    namespace.ip('link', 'set', 'eth0', 'addrgenmode', 'none')
    for (const address of [...addresses, `fe80::${namespaces.length}/64`])
      namespace.ip('address', 'add', address, 'dev', 'eth0', ...(address.includes(':') ? ['nodad'] : []))
    bridge.ip('link', 'set', `to-${name}`, 'master', 'br0', 'up')
    namespace.ip('link', 'set', 'eth0', 'up')
    await ready(namespace)
    return namespace
  }

  /** Starts a DHCP server on a new host. Its files are in a folder named after the host. */
  async function serve(
    program: DhcpProgram,
    {
      name = 'server',
      addresses = ['10.77.0.2/24', 'fd77::2/64'],
      range = program.range,
      flags = [] as readonly string[],
    } = {},
  ): Promise<ChildProcess> {
    const namespace = await connect(name, ...addresses)
    const own = join(folder, name)
    await mkdir(own, { recursive: true })
    const args = [...(await program.configure(own, range)), ...flags]
    const env = { ...process.env, KEA_PIDFILE_DIR: own, KEA_LOCKFILE_DIR: own }
    const server = namespace.inside(() => spawn(program.command, args, { env, stdio: 'ignore' }))
    servers.push(server)
    await eventually(
      'the server to listen',
      () => /:(67|547) /.test(namespace.run('ss', '-lun')) || undefined,
    )
    return server
  }

  async function stop(server: ChildProcess): Promise<void> {
    if (server.exitCode === null && server.signalCode === null)
      await Promise.all([once(server, 'exit'), server.kill()])
  }

  async function open(options: Partial<LeaseOptions> = {}): Promise<Lease> {
    const lease = await Lease.open({
      identifier: 'web',
      interface: 'eth0',
      network: systemNetwork(),
      ...options,
    })
    leases.push(lease)
    return lease
  }

  const leased = (lease: Lease): Promise<string> => eventually('a lease', () => lease.current?.address)

  function macvlan(name: string): string {
    host.ip('link', 'add', name, 'link', 'eth0', 'up', 'type', 'macvlan', 'mode', 'bridge')
    return name
  }

  beforeEach(async () => {
    folder = await mkdtemp(join(tmpdir(), 'carillon-test-'))
    bridge = new Namespace('switch')
    bridge.ip('link', 'add', 'br0', 'up', 'type', 'bridge', 'mcast_snooping', '0')
    ;[namespaces, servers, leases] = [[bridge], [], []]
    host = await connect('host', '10.77.0.11/24')
    host.enter()
  })

  afterEach(async () => {
    await Promise.all([...leases.map(lease => lease.close()), ...servers.map(stop)])
    host.leave()
    for (const namespace of namespaces) namespace.remove()
    await rm(folder, { recursive: true, force: true })
  })

  for (const program of [...dhcpPrograms, ...dhcp6Programs]) {
    const [taken] = program.range
    const family = taken.includes(':') ? 6 : 4
    it(`declines ${taken} from ${program.command} if a device took it after the lease expired`, async () => {
      const device = await connect('device', `${taken}/${family === 6 ? 64 : 24}`)
      await serve(program, { flags: program === dnsmasq ? ['--no-ping'] : [] })
      const log = new RecordingLogger()
      const last = { address: taken, prefixLength: 24, until: new Date(0), server: '10.77.0.2' }
      expect(await leased(await open({ family, last, log }))).not.toBe(taken)
      const [, mac] = /link\/ether (\S+)/.exec(device.ip('link', 'show', 'eth0')) ?? []
      expect(log.lines).toContainEqual(
        expect.objectContaining({ level: 'warn', fields: expect.objectContaining({ address: taken, mac }) }),
      )
    })
  }

  it('receives unicast replies, also on a macvlan, and leaves promiscuous mode afterwards', async () => {
    // Clears the broadcast flag.
    bridge.run(
      'nft',
      'add table bridge t; add chain bridge t f { type filter hook forward priority 0; }; add rule bridge t f udp dport 67 @th,144,16 set 0 udp checksum set 0',
    )
    await serve(dnsmasq, { flags: ['--no-ping'] })
    const direct = await open()
    expect(await leased(direct)).toMatch(/^10\.77\.0\./)
    await eventually(
      'promiscuous mode to end',
      () => host.ip('-d', 'link', 'show', 'eth0').includes('promiscuity 0') || undefined,
    )
    expect(await leased(await open({ identifier: 'mail', interface: macvlan('upper') }))).toMatch(
      /^10\.77\.0\./,
    )
  })

  it('gets an address from Kea for a name of more than 128 bytes', async () => {
    await serve(kea)
    expect(await leased(await open({ identifier: longName, wanted: '10.77.0.160' }))).toBe('10.77.0.160')
  })

  it('keeps an address that dnsmasq has leased to an identifier of more than 128 bytes', async () => {
    const lease = await open({ identifier: longName })
    await lease.close()
    const identifier = Buffer.from(`\0${longName}`).toString('hex').match(/../g)?.join(':')
    await mkdir(join(folder, 'server'))
    await writeFile(join(folder, 'server', dnsmasq.leaseFile), `0 ${lease.mac} 10.77.0.177 * ${identifier}\n`)
    await serve(dnsmasq)
    expect(await leased(await open({ identifier: longName }))).toBe('10.77.0.177')
  })

  it('gets a lease from a new router after the host moves to its subnet', async () => {
    const old = await serve(dnsmasq, { flags: ['--no-ping'] })
    const lease = await open({ wanted: '10.77.0.160' })
    const seen: unknown[] = []
    lease.events.on('lease:changed', () => seen.push(lease.current?.address))
    await leased(lease)
    await stop(old)
    const flags = ['--no-ping', '--dhcp-authoritative']
    await serve(dnsmasq, {
      name: 'router',
      addresses: ['10.78.0.1/24'],
      range: ['10.78.0.50', '10.78.0.50'],
      flags,
    })
    host.ip('address', 'del', '10.77.0.11/24', 'dev', 'eth0')
    host.ip('address', 'add', '10.78.0.11/24', 'dev', 'eth0')
    await eventually('the new address', () => lease.current?.address === '10.78.0.50' || undefined)
    // The old lease has not expired in between.
    expect([...new Set(seen)]).toEqual(['10.77.0.160', '10.78.0.50'])
  })

  it('adopts the address of a peer in place of a stored lease from another server', async () => {
    await serve(kea)
    const peer = await leased(await open({ interface: macvlan('first'), wanted: '10.77.0.160' }))
    const flags = ['--no-ping', '--dhcp-authoritative']
    await serve(dnsmasq, {
      name: 'second',
      addresses: ['10.77.0.3/24'],
      range: ['10.77.0.100', '10.77.0.149'],
      flags,
    })
    const last = {
      address: '10.77.0.100',
      prefixLength: 24,
      until: new Date(Date.now() + 3_600_000),
      server: '10.77.0.3',
    }
    const lease = await open({ interface: macvlan('second'), last })
    await eventually(
      'both clients to have the same address',
      () => lease.current?.address === peer || undefined,
    )
    expect(leases.map(({ current }) => current?.address)).toEqual(['10.77.0.160', '10.77.0.160'])
  })

  it('prefers a global IPv6 address to a unique local one', async () => {
    const flags = ['--dhcp-range=2001:db8::150,2001:db8::199,64,2m']
    await serve(dnsmasq6, { addresses: ['2001:db8::2/64', 'fd77::2/64'], flags })
    expect(await leased(await open({ family: 6 }))).toMatch(/^2001:db8::/)
  })
})
