import { announcerContract } from '@carillon/core/testing'
import type { AddressConflict, Advertisement, AnnouncementStatus, AnnouncerCapability } from '@carillon/model'
import {
  CarillonError,
  formatAddress,
  formatMac,
  type Neighbour,
  type NeighbourState,
  parseAddress,
  tryParseMac,
} from '@carillon/runtime'
import {
  FakeClock,
  type MemoryHost,
  MemoryNetwork,
  RecordingLogger,
  RecordingMetrics,
  seededRandom,
} from '@carillon/runtime/testing'
import fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { arp } from './arp.ts'
import { ndp } from './ndp.ts'
import type { Layer2Options } from './options.ts'
import { arpOperations, decodeArp, encodeArp } from './wire/arp.ts'
import { broadcastMac, decodeEthernet, encodeEthernet, etherTypes } from './wire/ethernet.ts'
import { decodeIpv6, encodeIpv6 } from './wire/ipv6.ts'
import { decodeNdp, encodeNdp, multicastMac, solicitedNodeGroup } from './wire/ndp.ts'

const mac = (text: string): Uint8Array => tryParseMac(text) as Uint8Array
const linkLocal = { address: 'fe80::1', prefixLength: 64, scope: 'link', usable: true } as const

const advertise = (address: string, interfaces: unknown = 'all'): Advertisement => ({
  address,
  services: ['default/web'],
  options: { interfaces },
})

/** A node with one interface, and a client on the same segment. */
const setUp = async (options: Layer2Options = {}, protocol: 'arp' | 'ndp' = 'arp') => {
  const clock = new FakeClock()
  const network = new MemoryNetwork({ clock, random: seededRandom(1) })
  const node = network.host('node')
  const client = network.host('client')
  node.setLink({ name: 'eth0', mac: mac('02:00:00:00:00:01'), addresses: [linkLocal] })
  const clientLink = client.setLink({ name: 'eth0', mac: mac('02:00:00:00:00:aa') })
  const log = new RecordingLogger()
  const metrics = new RecordingMetrics()
  const make = protocol === 'arp' ? arp : ndp
  const context = { node: 'node', clock, network: node, log, metrics, random: seededRandom(2) }
  const announcer = make(options)(context)
  const changes: AnnouncementStatus[] = []
  const conflicts: AddressConflict[] = []
  announcer.events.on('announcement:changed', status => changes.push(status))
  announcer.events.on('address:conflict', conflict => conflicts.push(conflict))

  /** Frames that the client has received since the last `listen`: `kind address MAC`. */
  const received: string[] = []
  const etherType = protocol === 'arp' ? etherTypes.arp : etherTypes.ipv6
  const frames = await client.frames(clientLink.index, etherType)
  frames.receive(frame => received.push(protocol === 'arp' ? arpText(frame) : ndpText(frame)))
  const listen = async (ms = 0): Promise<string[]> => {
    await clock.advanceAsync(ms)
    return received.splice(0)
  }
  const ask = async (address: string): Promise<string[]> => {
    await listen()
    client.transmit('eth0', protocol === 'arp' ? arpRequest(address) : solicitation(address))
    return listen()
  }
  return { clock, network, node, client, log, metrics, context, announcer, changes, conflicts, listen, ask }
}

const clientMac = mac('02:00:00:00:00:aa')

const arpFrame = (operation: number, from: Uint8Array, sender: string, target: string): Uint8Array =>
  encodeEthernet({
    destination: broadcastMac,
    source: from,
    etherType: etherTypes.arp,
    payload: encodeArp({
      operation,
      sender: { mac: from, address: parseAddress(sender) },
      target: { mac: broadcastMac, address: parseAddress(target) },
    }),
  })

const arpRequest = (address: string): Uint8Array =>
  arpFrame(arpOperations.request, clientMac, '10.0.0.9', address)
const claim = (address: string, from = mac('02:00:00:00:00:bb')): Uint8Array =>
  arpFrame(arpOperations.reply, from, address, address)

const arpText = (frame: Uint8Array): string => {
  const { operation, sender, target } = decodeArp(decodeEthernet(frame).payload)
  const gratuitous = String(sender.address) === String(target.address)
  const kind = `${gratuitous ? 'gratuitous ' : ''}${operation === arpOperations.request ? 'request' : 'reply'}`
  return `${kind} ${formatAddress(sender.address)} ${formatMac(sender.mac)}`
}

const solicitation = (address: string): Uint8Array => {
  const target = parseAddress(address)
  const source = parseAddress('fe80::aa')
  const destination = solicitedNodeGroup(target)
  const options = [{ option: 'sourceLinkLayer', mac: clientMac }] as const
  const payload = encodeNdp({ message: 'solicitation', target, options }, source, destination)
  const fields = {
    trafficClass: 0,
    flowLabel: 0,
    nextHeader: 58,
    hopLimit: 255,
    source,
    destination,
    payload,
  }
  const ethernet = { destination: multicastMac(destination), source: clientMac, etherType: etherTypes.ipv6 }
  return encodeEthernet({ ...ethernet, payload: encodeIpv6(fields) })
}

const ndpText = (frame: Uint8Array): string => {
  const { source, destination, payload } = decodeIpv6(decodeEthernet(frame).payload)
  const message = decodeNdp(payload, source, destination)
  const kind = message.message === 'advertisement' && message.solicited ? 'answer' : message.message
  const [option] = message.options
  return `${kind} ${formatAddress(message.target)} ${option && 'mac' in option ? formatMac(option.mac) : ''}`
}

const gratuitous = (address: string, own = '02:00:00:00:00:01'): string[] => [
  `gratuitous request ${address} ${own}`,
  `gratuitous reply ${address} ${own}`,
]
const answer = (address: string, own = '02:00:00:00:00:01'): string[] => [`reply ${address} ${own}`]

describe.each(['arp', 'ndp'] as const)('%s as an announcer', protocol => {
  const make = async () => {
    const { announcer } = await setUp({}, protocol)
    const prefix = protocol === 'arp' ? '10.0.0.' : 'fd00::'
    return { announcer, advertisement: (n: number) => advertise(`${prefix}${n + 10}`) }
  }
  for (const check of announcerContract(make)) it(check.name, () => check.run())
})

describe('gratuitous announcements', () => {
  it('are sent immediately, then every 1.1 seconds for 5 seconds', async () => {
    const { announcer, listen } = await setUp()
    await announcer.start()
    announcer.announce([advertise('10.0.0.1')])
    expect(await listen()).toEqual(gratuitous('10.0.0.1'))
    expect(await listen(1099)).toEqual([])
    expect(await listen(1)).toEqual(gratuitous('10.0.0.1'))
    expect((await listen(3300)).length).toBe(6)
    expect(await listen(60_000)).toEqual([])
  })

  it('are not repeated after an unrelated change', async () => {
    const { announcer, listen, clock } = await setUp()
    await announcer.start()
    announcer.announce([advertise('10.0.0.1')])
    await listen(10_000)
    announcer.announce([advertise('10.0.0.1'), advertise('10.0.0.2')])
    expect(await listen()).toEqual(gratuitous('10.0.0.2'))
    announcer.announce([{ ...advertise('10.0.0.1'), services: ['default/other'] }, advertise('10.0.0.2')])
    await listen(10_000)
    expect(clock.pending).toBe(0)
  })

  it('follow the options for count, interval and refresh', async () => {
    const { announcer, listen } = await setUp({ rounds: 2, roundIntervalMs: 300, refreshMs: 30_000 })
    await announcer.start()
    announcer.announce([advertise('10.0.0.1')])
    expect((await listen(29_999)).length).toBe(4)
    expect((await listen(301)).length).toBe(2)
    expect((await listen(30_000)).length).toBe(2)
  })

  it('are paced for a thousand addresses, so that the send buffer does not overflow', async () => {
    const { announcer, listen } = await setUp()
    await announcer.start()
    announcer.announce(Array.from({ length: 1000 }, (_, i) => advertise(`10.0.${i >> 8}.${i & 255}`)))
    expect((await listen()).length).toBe(128)
    expect((await listen(2)).length).toBe(128)
    const rest = await listen(40)
    expect(rest.length).toBe(2000 - 256)
    // The second round is spread over seven intervals.
    const second = await listen(8 * 1100)
    expect(new Set(second).size).toBe(2000)
  })
})

describe('conflict probes', () => {
  const probe = 'request 0.0.0.0 02:00:00:00:00:01'

  const withStation = async (options: Layer2Options) => {
    const lab = await setUp(options)
    const ear = await lab.client.frames(lab.client.interfaces()[0]?.index ?? 0, etherTypes.arp)
    ear.receive(frame => {
      const { sender, target } = decodeArp(decodeEthernet(frame).payload)
      if (formatAddress(sender.address) === '0.0.0.0')
        lab.client.transmit('eth0', claim(formatAddress(target.address), clientMac))
    })
    await lab.announcer.start()
    lab.announcer.announce([advertise('10.0.0.1')])
    return lab
  }

  it('detect a silent host when enabled, without delaying the announcement', async () => {
    const { announcer, conflicts, listen } = await withStation({ probe: true })
    expect(await listen()).toEqual(gratuitous('10.0.0.1'))
    expect(await listen(1100)).toContain(probe)
    await listen(1000)
    expect(conflicts).toEqual([{ address: '10.0.0.1', interface: 'eth0', mac: '02:00:00:00:00:aa' }])
    await listen(600_000)
    expect(announcer.status()[0]?.error?.code).toBe('ADDRESS_CONFLICT')
  })

  it('are not sent by default or for a withdrawn address', async () => {
    const { listen, conflicts } = await withStation({})
    expect(await listen(100_000)).not.toContain(probe)
    expect(conflicts).toEqual([])
    const other = await withStation({ probe: true })
    other.announcer.announce([])
    expect(await other.listen(100_000)).not.toContain(probe)
  })
})

describe('shutdown', () => {
  it('keeps replying but does not defend against the next owner', async () => {
    const { announcer, client, conflicts, ask, listen, clock } = await setUp({ conflictGraceMs: 0 })
    await announcer.start()
    announcer.announce([advertise('10.0.0.1')])
    expect(await listen()).toEqual(gratuitous('10.0.0.1'))
    announcer.prepareShutdown?.()
    client.transmit('eth0', claim('10.0.0.1'))
    expect(await listen(10_000)).toEqual([])
    expect(conflicts).toEqual([])
    expect(await ask('10.0.0.1')).toEqual(answer('10.0.0.1'))
    await listen(1000)
    expect(clock.pending).toBe(0)
  })
})

describe('replies', () => {
  it('are sent for announced addresses and stop immediately on withdrawal', async () => {
    const { announcer, ask } = await setUp()
    await announcer.start()
    announcer.announce([advertise('10.0.0.1'), advertise('10.0.0.2')])
    expect(await ask('10.0.0.1')).toEqual(answer('10.0.0.1'))
    expect(await ask('10.0.0.3')).toEqual([])
    announcer.announce([advertise('10.0.0.2')])
    expect(await ask('10.0.0.1')).toEqual([])
    expect(await ask('10.0.0.2')).toEqual(answer('10.0.0.2'))
  })

  it('are flushed to the metrics once a second while there are any', async () => {
    const { announcer, ask, clock, metrics, listen } = await setUp()
    await announcer.start()
    announcer.announce([advertise('10.0.0.1')])
    await listen(10_000)
    expect(clock.pending).toBe(0)
    await ask('10.0.0.1')
    expect(metrics.value('metallb_layer2_requests_received', { ip: '10.0.0.1' })).toBeUndefined()
    await listen(1000)
    expect(metrics.value('metallb_layer2_requests_received', { ip: '10.0.0.1' })).toBe(1)
    expect(metrics.value('metallb_layer2_responses_sent', { ip: '10.0.0.1' })).toBe(1)
    expect(metrics.value('metallb_layer2_gratuitous_sent', { ip: '10.0.0.1' })).toBe(10)
    expect(clock.pending).toBe(0)
    announcer.announce([])
    expect(metrics.value('metallb_layer2_gratuitous_sent', { ip: '10.0.0.1' })).toBeUndefined()
  })
})

describe('interface handling', () => {
  it('selects interfaces per advertisement', async () => {
    const { announcer, node, ask } = await setUp()
    node.setLink({ name: 'eth1', mac: mac('02:00:00:00:00:02') })
    await announcer.start()
    announcer.announce([advertise('10.0.0.1', ['eth1']), advertise('10.0.0.2', ['eth0'])])
    expect(announcer.status().map(one => one.via)).toEqual([['eth1'], ['eth0']])
    await ask('10.0.0.1')
    expect(await ask('10.0.0.1')).toEqual(answer('10.0.0.1', '02:00:00:00:00:02'))
    expect(await ask('10.0.0.2')).toEqual(answer('10.0.0.2'))
  })

  it('replies with the MAC of each interface on a segment and reports no conflict between them', async () => {
    const { announcer, node, ask, conflicts, listen } = await setUp()
    node.setLink({ name: 'eth1', mac: mac('02:00:00:00:00:02') })
    await announcer.start()
    announcer.announce([advertise('10.0.0.1')])
    await listen(20_000)
    expect((await ask('10.0.0.1')).sort()).toEqual([
      ...answer('10.0.0.1'),
      ...answer('10.0.0.1', '02:00:00:00:00:02'),
    ])
    expect(conflicts).toEqual([])
  })

  it('replies on one of a parent and its macvlan: the interface in the subnet, or else the parent', async () => {
    const { announcer, node, ask, listen } = await setUp()
    const at = (address: string, prefixLength: number) =>
      ({ addresses: [{ address, prefixLength, scope: 'global', usable: true }] }) as const
    const { index: parent } = node.setLink({ name: 'eth0', ...at('10.0.0.11', 24) })
    node.setLink({ name: 'shim', mac: mac('02:00:00:00:00:02'), parent, ...at('10.0.0.77', 32) })
    node.setLink({ name: 'other', mac: mac('02:00:00:00:00:03'), parent, ...at('10.0.1.11', 24) })
    await announcer.start()
    const named = advertise('10.0.0.2', ['shim'])
    announcer.announce([named, ...['10.0.0.1', '10.0.1.1', '10.0.2.1'].map(address => advertise(address))])
    await listen(20_000)
    expect(await ask('10.0.0.1')).toEqual(answer('10.0.0.1'))
    expect(await ask('10.0.2.1')).toEqual(answer('10.0.2.1'))
    expect(await ask('10.0.1.1')).toEqual(answer('10.0.1.1', '02:00:00:00:00:03'))
    expect(await ask('10.0.0.2')).toEqual(answer('10.0.0.2', '02:00:00:00:00:02'))
  })

  it('prefers the outgoing interface of a shared subnet and fails over while it has no link', async () => {
    const { announcer, node, ask, listen } = await setUp()
    const addressed = (address: string) =>
      ({ addresses: [{ address, prefixLength: 24, scope: 'global', usable: true }] }) as const
    node.setLink({ name: 'eth0', ...addressed('10.0.0.11') })
    node.setLink({ name: 'eth1', mac: mac('02:00:00:00:00:02'), ...addressed('10.0.0.12') })
    node.sourceAddress = async () => '10.0.0.12'
    await announcer.start()
    announcer.announce([advertise('10.0.0.1'), advertise('10.0.0.2', ['eth0'])])
    await listen(20_000)
    expect(await ask('10.0.0.1')).toEqual(answer('10.0.0.1', '02:00:00:00:00:02'))
    expect(await ask('10.0.0.2')).toEqual(answer('10.0.0.2'))
    node.setLink({ name: 'eth1', carrier: false })
    expect(await listen()).toContainEqual(gratuitous('10.0.0.1')[0])
    expect(await ask('10.0.0.1')).toEqual(answer('10.0.0.1'))
    node.setLink({ name: 'eth1', carrier: true })
    await listen(20_000)
    expect(await ask('10.0.0.1')).toEqual(answer('10.0.0.1', '02:00:00:00:00:02'))
    node.setLink({ name: 'eth1', up: false })
    await listen()
    expect(await ask('10.0.0.1')).toEqual(answer('10.0.0.1'))
  })

  it('moves an address to the interface that a new advertisement selects', async () => {
    const { announcer, node, ask, listen, changes } = await setUp()
    node.setLink({ name: 'eth1', mac: mac('02:00:00:00:00:02') })
    await announcer.start()
    announcer.announce([advertise('10.0.0.1', ['eth0'])])
    await listen(10_000)
    announcer.announce([advertise('10.0.0.1', ['eth1'])])
    expect(await listen()).toEqual(gratuitous('10.0.0.1', '02:00:00:00:00:02'))
    expect(await ask('10.0.0.1')).toEqual(answer('10.0.0.1', '02:00:00:00:00:02'))
    expect(changes.map(change => change.via)).toEqual([['eth0'], ['eth1']])
  })

  it('serves a new interface immediately', async () => {
    const { announcer, node, listen, ask, changes } = await setUp()
    node.removeLink('eth0')
    await announcer.start()
    announcer.announce([advertise('10.0.0.1')])
    expect(announcer.status()[0]).toMatchObject({ state: 'failed', error: { code: 'NO_INTERFACE' } })
    node.setLink({ name: 'eth5', mac: mac('02:00:00:00:00:05') })
    expect(await listen()).toEqual(gratuitous('10.0.0.1', '02:00:00:00:00:05'))
    expect(await ask('10.0.0.1')).toEqual(answer('10.0.0.1', '02:00:00:00:00:05'))
    expect(changes.at(-1)).toMatchObject({ state: 'announced', via: ['eth5'] })
  })

  it('announces again after an interface goes down and comes back up', async () => {
    const { announcer, node, listen, ask } = await setUp()
    await announcer.start()
    announcer.announce([advertise('10.0.0.1')])
    await listen(1500)
    node.setLink({ name: 'eth0', up: false })
    expect(announcer.status()[0]?.error?.message).toBe(
      'no interface of this node can announce 10.0.0.1: eth0 is down',
    )
    expect(await listen(20_000)).toEqual([])
    node.setLink({ name: 'eth0', up: true })
    expect(await listen()).toEqual(gratuitous('10.0.0.1'))
    expect(await ask('10.0.0.1')).toEqual(answer('10.0.0.1'))
  })

  it('announces again after an interface regains its carrier', async () => {
    const { announcer, node, listen } = await setUp()
    await announcer.start()
    announcer.announce([advertise('10.0.0.1')])
    await listen(10_000)
    node.setLink({ name: 'eth0', carrier: false })
    expect(announcer.status()[0]).toMatchObject({
      state: 'pending',
      via: [],
      error: { code: 'NO_INTERFACE' },
    })
    expect(await listen(10_000)).toEqual([])
    node.setLink({ name: 'eth0', carrier: true })
    expect(announcer.status()[0]).toMatchObject({ state: 'announced', via: ['eth0'] })
    expect((await listen(30_000)).length).toBe(10)
    // Until then a switch port with spanning tree may have forwarded nothing.
    expect(await listen(10_000)).toEqual(gratuitous('10.0.0.1'))
    expect(await listen(60_000)).toEqual([])
  })

  it('announces again once the switch port of an interface that appeared later can forward', async () => {
    const { announcer, node, listen } = await setUp()
    node.removeLink('eth0')
    await announcer.start()
    announcer.announce([advertise('10.0.0.1')])
    expect(await listen(60_000)).toEqual([])

    node.setLink({ name: 'eth0', mac: mac('02:00:00:00:00:01') })
    expect(await listen()).toEqual(gratuitous('10.0.0.1'))
    await listen(30_000)
    expect(await listen(10_000)).toEqual(gratuitous('10.0.0.1'))
    expect(await listen(60_000)).toEqual([])
  })

  it('announces and replies with the new MAC after a MAC change', async () => {
    const { announcer, node, listen, ask } = await setUp()
    await announcer.start()
    announcer.announce([advertise('10.0.0.1')])
    await listen(10_000)
    node.setLink({ name: 'eth0', mac: mac('02:00:00:00:00:77') })
    expect(await listen()).toEqual(gratuitous('10.0.0.1', '02:00:00:00:00:77'))
    expect(await ask('10.0.0.1')).toEqual(answer('10.0.0.1', '02:00:00:00:00:77'))
  })

  it('announces again when the kernel signals notify-peers, as after a bond failover', async () => {
    const { announcer, node, listen } = await setUp()
    await announcer.start()
    announcer.announce([advertise('10.0.0.1')])
    await listen(10_000)
    node.setLink({ name: 'eth0', notifyPeers: 1 })
    expect(await listen()).toEqual(gratuitous('10.0.0.1'))
  })

  it('serves an interface that belongs to a VRF', async () => {
    const { announcer, node, listen } = await setUp()
    node.setLink({ name: 'eth0', master: 7, masterKind: 'vrf' })
    await announcer.start()
    announcer.announce([advertise('10.0.0.1')])
    expect(await listen()).toEqual(gratuitous('10.0.0.1'))
  })

  it('does not announce after other link changes', async () => {
    const { announcer, node, listen } = await setUp()
    await announcer.start()
    announcer.announce([advertise('10.0.0.1')])
    await listen(10_000)
    node.setLink({ name: 'eth0', mtu: 9000 })
    node.setLink({ name: 'eth9', up: false })
    expect(await listen(10_000)).toEqual([])
  })

  it('selects a renamed interface by its new name', async () => {
    const { announcer, node, listen } = await setUp()
    const eth0 = node.setLink({ name: 'eth0' })
    await announcer.start()
    announcer.announce([advertise('10.0.0.1', ['lan0'])])
    expect(announcer.status()[0]?.state).toBe('failed')
    node.removeLink('eth0')
    node.setLink({ ...eth0, name: 'lan0' })
    expect(await listen()).toEqual(gratuitous('10.0.0.1'))
  })

  it('reports each unusable interface with the reason', async () => {
    const { announcer, node, context } = await setUp()
    node.setLink({ name: 'eth0', master: 7 })
    node.setLink({ name: 'eth1', up: false })
    node.setLink({ name: 'eth2', noArp: true })
    node.setLink({ name: 'tun0', broadcast: false, mac: new Uint8Array() })
    node.setLink({ name: 'vethabc' })
    await announcer.start()
    announcer.announce([
      advertise('10.0.0.1', ['eth0', 'eth1', 'eth2', 'eth9', 'tun0', 'vethabc']),
      advertise('10.0.0.2'),
    ])
    const [named, all] = announcer.status().map(one => one.error?.message)
    const reasons = [
      'eth0 belongs to a bridge or bond',
      'eth1 is down',
      'eth2 has address resolution disabled (NOARP)',
      'eth9 does not exist',
      'tun0 has no Ethernet address',
      'vethabc is excluded by ^veth.*',
    ]
    expect(named).toBe(`no interface of this node can announce 10.0.0.1: ${reasons.join(', ')}`)
    expect(all).toContain('eth1 is down')
    await using other = ndp()(context)
    await other.start()
    other.announce([advertise('fd00::1')])
    expect(other.status()[0]?.state).toBe('failed')
  })

  it('skips excluded interfaces, and excludes none with an empty list', async () => {
    const { announcer, node, listen } = await setUp({ excludeInterfaces: [] })
    node.setLink({ name: 'veth1', mac: mac('02:00:00:00:00:02') })
    await announcer.start()
    announcer.announce([advertise('10.0.0.1')])
    await listen()
    expect(announcer.status()[0]?.via).toEqual(['eth0', 'veth1'])
    const strict = await setUp({ excludeInterfaces: ['th0'], interfaces: ['eth0', 'eth1'] })
    strict.node.setLink({ name: 'eth1' })
    strict.node.setLink({ name: 'eth2' })
    await strict.announcer.start()
    strict.announcer.announce([advertise('10.0.0.1')])
    expect(strict.announcer.status()[0]?.via).toEqual(['eth1'])
  })
})

describe('ability', () => {
  const follow = async (protocol: 'arp' | 'ndp' = 'arp', options: Layer2Options = {}) => {
    const lab = await setUp(options, protocol)
    const events: (readonly string[] | string | undefined)[] = []
    const text = ({ unable, interfaces }: AnnouncerCapability = {}) => unable ?? [...(interfaces ?? [])]
    lab.announcer.events.on('ability:changed', () => events.push(text(lab.announcer.ability?.())))
    return { ...lab, events, now: () => text(lab.announcer.ability?.()) }
  }
  const nowhere = (why: string, protocol = 'ARP') => `no interface is usable for ${protocol}: ${why}`

  it('is unable before start, then lists every open interface', async () => {
    const { announcer, node, events, now } = await follow()
    node.setLink({ name: 'eth1' })
    expect(now()).toBe('ARP has not started on this node')
    await announcer.start()
    expect(events).toEqual([['eth0', 'eth1']])
  })

  it('follows link changes immediately and emits an event only on change', async () => {
    const { announcer, node, listen, events, now } = await follow()
    await announcer.start()
    const before = announcer.ability?.()
    node.setLink({ name: 'eth0', mtu: 9000 })
    node.setLink({ name: 'eth1', up: false })
    node.setLink({ name: 'vethabc' })
    await listen()
    expect(announcer.ability?.()).toBe(before)
    node.setLink({ name: 'eth0', carrier: false })
    expect(now()).toBe(nowhere('eth0 has no carrier, eth1 is down'))
    node.setLink({ name: 'eth0', carrier: true })
    expect(now()).toEqual(['eth0'])
    node.setLink({ name: 'eth1', up: true })
    await listen()
    expect(now()).toEqual(['eth0', 'eth1'])
    node.removeLink('eth0')
    expect(now()).toEqual(['eth1'])
    node.setLink({ name: 'eth1', up: false })
    expect(events.slice(1)).toEqual([
      nowhere('eth0 has no carrier, eth1 is down'),
      ['eth0'],
      ['eth0', 'eth1'],
      ['eth1'],
      nowhere('eth1 is down'),
    ])
  })

  it('is unable if raw sockets are denied, and names the missing capability', async () => {
    const { announcer, node, listen, now } = await follow()
    node.refuseFrames(new CarillonError('EPERM', 'packet socket: socket: EPERM, CAP_NET_RAW is missing'))
    await announcer.start()
    expect(now()).toBe(nowhere('packet socket: socket: EPERM, CAP_NET_RAW is missing'))
    node.refuseFrames(undefined)
    await listen(1000)
    expect(now()).toEqual(['eth0'])
  })

  it('is unable if no interface is selected', async () => {
    const named = await follow('arp', { interfaces: ['eth7'] })
    await named.announcer.start()
    expect(named.now()).toBe(nowhere('eth7 does not exist'))
    const excluded = await follow('arp', { excludeInterfaces: ['.*'] })
    await excluded.announcer.start()
    expect(excluded.now()).toBe(nowhere('none is eligible'))
  })

  it('is unable for NDP without a usable link-local address', async () => {
    const { announcer, node, listen, events } = await follow('ndp')
    await announcer.start()
    node.setLink({ name: 'eth0', addresses: [{ ...linkLocal, usable: false }] })
    node.setLink({ name: 'eth0', addresses: [linkLocal] })
    await listen()
    expect(events).toEqual([
      ['eth0'],
      nowhere('eth0 has no usable IPv6 link-local address', 'NDP'),
      nowhere('eth0 is not open yet', 'NDP'),
      ['eth0'],
    ])
  })
})

describe('prepare, after a node rejoins', () => {
  const own = { address: '10.0.0.2', prefixLength: 24, scope: 'global', usable: true } as const
  const own6 = { ...own, address: 'fd00::2', prefixLength: 64 }
  const neighbour = (address: string, state: NeighbourState): Neighbour => ({ link: 1, address, state })

  /** The frames sent while priming the neighbour cache, and whether priming has finished. */
  const back = async (protocol: 'arp' | 'ndp') => {
    const lab = await setUp({}, protocol)
    const { announcer, node, client, clock } = lab
    node.setLink({ name: 'eth0', addresses: [own, own6, linkLocal] })
    await announcer.start()
    await clock.advanceAsync(0)
    const received: string[] = []
    const frames = await client.frames(1, protocol === 'arp' ? etherTypes.arp : etherTypes.ipv6)
    frames.receive(frame => {
      const { payload } = decodeEthernet(frame)
      if (protocol === 'arp') {
        const { operation, sender, target } = decodeArp(payload)
        expect(operation).toBe(arpOperations.request)
        received.push(`${formatAddress(sender.address)} requests ${formatAddress(target.address)}`)
      } else {
        const packet = decodeIpv6(payload)
        const message = decodeNdp(packet.payload, packet.source, packet.destination)
        const verb = message.message === 'solicitation' ? 'requests' : 'advertises'
        received.push(`${formatAddress(packet.source)} ${verb} ${formatAddress(message.target)}`)
      }
    })
    let ready = false
    const prepare = () => {
      void announcer.prepare?.().then(() => {
        ready = true
      })
    }
    const wait = async (ms: number) => {
      await clock.advanceAsync(ms)
      return received.splice(0)
    }
    return { ...lab, prepare, wait, isReady: () => ready }
  }

  it('requests incomplete neighbours until they are resolved', async () => {
    const { node, prepare, wait, isReady } = await back('arp')
    node.setNeighbours([neighbour('10.0.0.1', 'incomplete'), neighbour('10.0.0.3', 'incomplete')])
    prepare()
    const round = ['10.0.0.2 requests 10.0.0.1', '10.0.0.2 requests 10.0.0.3']
    expect(await wait(4)).toEqual(round)
    expect(await wait(1)).toEqual(round)
    node.setNeighbours([neighbour('10.0.0.1', 'reachable'), neighbour('10.0.0.3', 'reachable')])
    expect(isReady()).toBe(false)
    expect(await wait(10)).toEqual([])
    expect(isReady()).toBe(true)
  })

  it('gives up on unreachable neighbours and takes at most a second', async () => {
    const dead = await back('arp')
    dead.node.setNeighbours([neighbour('10.0.0.1', 'reachable'), neighbour('10.0.0.3', 'incomplete')])
    dead.prepare()
    expect(await dead.wait(80)).toHaveLength(4)
    expect(dead.isReady()).toBe(true)
    const alone = await back('arp')
    alone.node.setNeighbours([neighbour('10.0.0.3', 'incomplete')])
    alone.prepare()
    await alone.wait(900)
    expect(alone.isReady()).toBe(false)
    await alone.wait(200)
    expect(alone.isReady()).toBe(true)
  })

  it('also advertises the addresses of the host for IPv6', async () => {
    const { node, prepare, wait } = await back('ndp')
    node.setNeighbours([neighbour('fd00::1', 'incomplete'), neighbour('fe80::9', 'incomplete')])
    prepare()
    expect(await wait(4)).toEqual([
      'fd00::2 advertises fd00::2',
      'fe80::1 advertises fe80::1',
      'fd00::2 requests fd00::1',
      'fe80::1 requests fe80::9',
    ])
  })

  it('announces all addresses again afterwards', async () => {
    const { announcer, node, listen } = await setUp()
    node.setNeighbours([neighbour('10.0.0.3', 'incomplete')])
    await announcer.start()
    announcer.announce([advertise('10.0.0.1')])
    await listen(100_000)
    const prepared = announcer.prepare?.()
    node.setNeighbours([neighbour('10.0.0.3', 'reachable')])
    expect((await listen(10)).slice(-2)).toEqual(gratuitous('10.0.0.1'))
    await prepared
  })

  it('sends nothing without a usable interface, and cleans up on dispose', async () => {
    const { announcer, node, clock, prepare, wait, isReady } = await back('arp')
    node.setNeighbours([neighbour('10.0.0.3', 'incomplete')])
    prepare()
    await wait(1)
    await announcer.close()
    await wait(0)
    expect(isReady()).toBe(true)
    expect(clock.pending).toBe(0)
    const silent = await back('arp')
    silent.node.setNeighbours([neighbour('10.0.0.3', 'incomplete')])
    silent.node.setLink({ name: 'eth0', carrier: false })
    silent.prepare()
    expect(await silent.wait(0)).toEqual([])
    expect(silent.isReady()).toBe(true)
  })
})

describe('a socket failure', () => {
  const refusal = new CarillonError('EPERM', 'opening a packet socket on eth0: EPERM, CAP_NET_RAW is missing')

  it('shows in the status, is retried with back-off, and recovers', async () => {
    const { announcer, node, listen, log } = await setUp()
    node.refuseFrames(refusal)
    await announcer.start()
    announcer.announce([advertise('10.0.0.1')])
    const [status] = announcer.status()
    expect(status).toMatchObject({ state: 'failed', via: [], error: { code: 'INTERFACE_FAILED' } })
    expect(status?.error?.message).toContain('CAP_NET_RAW is missing')
    await listen(100_000)
    expect(log.lines.filter(line => line.level === 'warn').length).toBe(1)
    node.refuseFrames(undefined)
    expect((await listen(30_000)).slice(0, 2)).toEqual(gratuitous('10.0.0.1'))
    expect(announcer.status()[0]).toEqual({ address: '10.0.0.1', state: 'announced', via: ['eth0'] })
  })

  it('is retried immediately when a link changes', async () => {
    const { announcer, node, listen } = await setUp()
    node.refuseFrames(refusal)
    await announcer.start()
    announcer.announce([advertise('10.0.0.1')])
    await listen(100_000)
    node.refuseFrames(undefined)
    node.setLink({ name: 'eth0', mtu: 1400 })
    expect(await listen()).toEqual(gratuitous('10.0.0.1'))
  })

  it('does not affect other interfaces', async () => {
    const { announcer, node, ask } = await setUp()
    await announcer.start()
    announcer.announce([advertise('10.0.0.1')])
    node.refuseFrames(refusal)
    node.setLink({ name: 'eth1', mac: mac('02:00:00:00:00:02') })
    await ask('10.0.0.1')
    expect(announcer.status()[0]).toMatchObject({
      state: 'announced',
      via: ['eth0'],
      error: { code: 'INTERFACE_FAILED' },
    })
    expect(await ask('10.0.0.1')).toEqual(answer('10.0.0.1'))
  })
})

describe('probing before use (askFirst)', () => {
  const prepare = async () => {
    const lab = await setUp()
    await lab.announcer.start()
    lab.announcer.announce([advertise('10.0.0.1')])
    await lab.listen(10_000)
    lab.announcer.askFirst?.(true)
    return lab
  }
  const question = 'request 0.0.0.0 02:00:00:00:00:01'

  it('replies after the probes time out, and immediately from then on', async () => {
    const { ask, listen } = await prepare()
    expect(await ask('10.0.0.1')).toEqual([question])
    expect(await listen(100)).toEqual([question, question, ...answer('10.0.0.1')])
    expect(await ask('10.0.0.1')).toEqual(answer('10.0.0.1'))
  })

  it('probes before replying with NDP too', async () => {
    const { announcer, ask, listen } = await setUp({}, 'ndp')
    await announcer.start()
    announcer.announce([advertise('2001:db8::1')])
    await listen(10_000)
    const answers = await ask('2001:db8::1')
    expect(answers).toHaveLength(1)
    announcer.askFirst?.(true)
    const asked = [...(await ask('2001:db8::1')), ...(await listen(59))]
    expect(asked).toHaveLength(3)
    expect(asked).not.toContain(answers[0])
    expect(await listen(1)).toEqual(answers)
    expect(await ask('2001:db8::1')).toEqual(answers)
  })

  it('defers to a host that replies, until probing is disabled', async () => {
    const { announcer, ask, client, listen } = await prepare()
    expect(await ask('10.0.0.1')).toEqual([question])
    client.transmit('eth0', claim('10.0.0.1'))
    expect(await listen(200)).toEqual([])
    expect(await ask('10.0.0.1')).toEqual([])
    announcer.askFirst?.(false)
    expect(await listen()).toContain(answer('10.0.0.1')[0])
  })

  it('announces a deferred address once the other host is gone, however late', async () => {
    const { client, ask, listen } = await prepare()
    await ask('10.0.0.1')
    client.transmit('eth0', claim('10.0.0.1'))
    for (let ms = 0; ms < 120_000; ms += 20) {
      const heard = await listen(20)
      expect(heard.filter(text => text !== question)).toEqual([])
      if (heard.length > 0) client.transmit('eth0', claim('10.0.0.1'))
    }
    expect(await listen(1400)).toContain(gratuitous('10.0.0.1')[0])
  })

  it('defends an address that a peer claimed just before this node became isolated', async () => {
    const { announcer, client, listen } = await prepare()
    announcer.askFirst?.(false)
    client.transmit('eth0', claim('10.0.0.1'))
    await listen(300)
    announcer.askFirst?.(true)
    expect(await listen(300)).toEqual([question, question, question, gratuitous('10.0.0.1')[0]])
  })

  it('announces an address only after probing', async () => {
    const { announcer, listen } = await prepare()
    announcer.announce([advertise('10.0.0.1'), advertise('10.0.0.2')])
    expect(await listen(100)).toEqual([question, question, question, gratuitous('10.0.0.2')[0]])
  })

  it('announces once on a quiet segment, and again after the first frame from another host', async () => {
    const { announcer, client, listen } = await prepare()
    const acquired: string[] = []
    announcer.events.on('address:acquired', address => acquired.push(address))
    announcer.announce([advertise('10.0.0.1'), advertise('10.0.0.2')])
    expect((await listen(9000)).filter(text => text !== question)).toEqual([gratuitous('10.0.0.2')[0]])
    expect(acquired).toEqual([])
    client.transmit('eth0', arpRequest('10.0.0.99'))
    // The VIP that was held before is confirmed too, but not announced.
    expect(await listen(100)).toEqual([...Array(6).fill(question), gratuitous('10.0.0.2')[0]])
    expect(announcer.status().map(({ vip }) => vip?.name)).toEqual(['active', 'active'])
    expect(await listen(1100)).toEqual(gratuitous('10.0.0.2'))
    // A node that cannot send would see the same.
    expect(acquired).toEqual([])
  })

  it('probes again on a client request, since earlier probes may have been lost', async () => {
    const { announcer, ask, listen } = await prepare()
    announcer.announce([advertise('10.0.0.2')])
    expect(await listen(50)).toEqual([question, question, question])
    expect(await ask('10.0.0.2')).toEqual([])
    expect(await listen(40)).toEqual([question, question])
    expect(await listen(10)).toEqual([gratuitous('10.0.0.2')[0], ...answer('10.0.0.2')])
  })

  const probeFrom = (from: string, address = '10.0.0.1') =>
    arpFrame(arpOperations.request, mac(from), '0.0.0.0', address)

  it('replies to a probe from another host for an address that it already held', async () => {
    const { client, listen, ask } = await prepare()
    expect(await ask('10.0.0.1')).toEqual([question])
    client.transmit('eth0', probeFrom('02:00:00:00:00:aa'))
    expect(await listen()).toEqual(answer('10.0.0.1'))
  })

  it.each([
    ['a higher', '02:00:00:00:00:bb', 'announced'],
    ['a lower', '02:00:00:00:00:00', 'pending'],
  ])('breaks the tie with a probing host that has %s MAC address', async (_, from, state) => {
    const { announcer, client, listen } = await prepare()
    announcer.announce([advertise('10.0.0.2')])
    client.transmit('eth0', probeFrom(from, '10.0.0.2'))
    expect((await listen(200)).includes(gratuitous('10.0.0.2')[0] ?? '')).toBe(state === 'announced')
    expect(announcer.status()).toMatchObject([{ state }])
  })

  it('keeps refreshing a held address, and announces it from a new MAC address', async () => {
    const { announcer, listen, node } = await setUp({ refreshMs: 2000 })
    await announcer.start()
    announcer.announce([advertise('10.0.0.1')])
    await listen(10_000)
    announcer.askFirst?.(true)
    expect((await listen(8000)).filter(text => text === gratuitous('10.0.0.1')[0])).toHaveLength(4)
    node.setLink({ name: 'eth0', mac: mac('02:00:00:00:00:02') })
    expect(await listen(100)).toContain('gratuitous request 10.0.0.1 02:00:00:00:00:02')
  })
})

describe('an address conflict', () => {
  const prepare = async (options: Layer2Options = {}) => {
    const lab = await setUp(options)
    await lab.announcer.start()
    lab.announcer.announce([advertise('10.0.0.1')])
    await lab.listen(10_000)
    return lab
  }

  it('is reported with the other MAC if it outlasts the grace period', async () => {
    const { announcer, client, listen, conflicts, changes, log, metrics } = await prepare()
    client.transmit('eth0', claim('10.0.0.1'))
    await listen(999)
    expect(conflicts).toEqual([])
    expect(await listen(1)).toContain('request 0.0.0.0 02:00:00:00:00:01')
    expect(conflicts).toEqual([])
    client.transmit('eth0', claim('10.0.0.1'))
    await listen(1000)
    expect(conflicts).toEqual([{ address: '10.0.0.1', interface: 'eth0', mac: '02:00:00:00:00:bb' }])
    expect(announcer.status()[0]).toMatchObject({ state: 'announced', error: { code: 'ADDRESS_CONFLICT' } })
    expect(changes.at(-1)?.error?.message).toContain('02:00:00:00:00:bb on eth0 uses 10.0.0.1')
    const warning = log.lines.find(line => line.level === 'warn')
    expect(warning?.fields).toMatchObject({
      address: '10.0.0.1',
      interface: 'eth0',
      mac: '02:00:00:00:00:bb',
    })
    expect(metrics.value('carillon_layer2_conflicts', { ip: '10.0.0.1' })).toBe(2)
  })

  it('is defended with one announcement, then at most once in ten seconds', async () => {
    const { client, listen, conflicts } = await prepare()
    client.transmit('eth0', claim('10.0.0.1'))
    expect(await listen(1000)).toEqual([...gratuitous('10.0.0.1'), 'request 0.0.0.0 02:00:00:00:00:01'])
    for (let i = 0; i < 89; i++) {
      client.transmit('eth0', claim('10.0.0.1'))
      expect(await listen(100)).toEqual([])
    }
    for (let i = 0; i < 20; i++) client.transmit('eth0', claim('10.0.0.1'))
    expect(await listen(2000)).toEqual([])
    client.transmit('eth0', claim('10.0.0.1'))
    expect(await listen()).toEqual(gratuitous('10.0.0.1'))
    expect(conflicts.length).toBe(2)
  })

  it('is not defended if `defend` is false', async () => {
    const { client, listen, conflicts } = await prepare({ defend: false, conflictGraceMs: 0 })
    client.transmit('eth0', claim('10.0.0.1'))
    await listen()
    client.transmit('eth0', claim('10.0.0.1'))
    expect(await listen(5000)).toEqual([])
    expect(conflicts.length).toBe(1)
  })

  it('is not reported during a failover to the other host', async () => {
    const { announcer, client, listen, conflicts } = await prepare()
    client.transmit('eth0', claim('10.0.0.1'))
    await listen(200)
    announcer.announce([])
    expect(await listen(60_000)).toEqual([])
    expect(conflicts).toEqual([])
  })

  it.each([1500, 2500, 6000])(
    'is not reported if a rejoining peer claims the address, and takes it back %i ms later',
    async ms => {
      const { announcer, client, listen, conflicts } = await prepare()
      client.transmit('eth0', claim('10.0.0.1'))
      await listen(ms)
      client.transmit('eth0', claim('10.0.0.1'))
      client.transmit('eth0', claim('10.0.0.1'))
      await listen(20)
      announcer.announce([])
      await listen(60_000)
      expect(conflicts).toEqual([])
    },
  )

  it('is reported for a host that ignores probes and repeats its claim', async () => {
    const { client, listen, conflicts } = await prepare()
    client.transmit('eth0', claim('10.0.0.1'))
    await listen(6000)
    client.transmit('eth0', claim('10.0.0.1'))
    await listen(1000)
    expect(conflicts).toEqual([{ address: '10.0.0.1', interface: 'eth0', mac: '02:00:00:00:00:bb' }])
  })

  it('ends after a minute without a claim', async () => {
    const { announcer, client, listen } = await prepare()
    client.transmit('eth0', claim('10.0.0.1'))
    await listen(1000)
    client.transmit('eth0', claim('10.0.0.1'))
    await listen(59_000)
    expect(announcer.status()[0]?.error?.code).toBe('ADDRESS_CONFLICT')
    await listen(2000)
    expect(announcer.status()[0]).toEqual({ address: '10.0.0.1', state: 'announced', via: ['eth0'] })
  })
})

describe('NDP', () => {
  const settled = async (options: Layer2Options = {}) => {
    const lab = await setUp(options, 'ndp')
    await lab.announcer.start()
    return lab
  }

  it('sends unsolicited advertisements to all nodes and answers solicitations', async () => {
    const { announcer, listen, ask } = await settled()
    announcer.announce([advertise('fd00::1')])
    expect(await listen()).toEqual(['advertisement fd00::1 02:00:00:00:00:01'])
    expect((await listen(60_000)).length).toBe(2)
    expect(await ask('fd00::1')).toEqual(['answer fd00::1 02:00:00:00:00:01'])
    announcer.announce([])
    expect(await ask('fd00::1')).toEqual([])
  })

  const groups = (node: MemoryHost, link = 'eth0') => node.groups(link)

  it('joins a solicited-node group with its first address and leaves it with its last', async () => {
    const { announcer, node } = await settled()
    announcer.announce([advertise('fd00::1'), advertise('fd00:1::1'), advertise('fd00::2')])
    expect(groups(node)).toEqual(['ff02::1:ff00:1', 'ff02::1:ff00:2'])
    announcer.announce([advertise('fd00:1::1')])
    expect(groups(node)).toEqual(['ff02::1:ff00:1'])
    announcer.announce([])
    expect(groups(node)).toEqual([])
  })

  it('joins groups on usable interfaces only, including interfaces added later', async () => {
    const { announcer, node, listen, ask } = await settled()
    node.setLink({ name: 'eth1', addresses: [linkLocal] })
    announcer.announce([advertise('fd00::1'), advertise('fd00::2', ['eth1'])])
    await listen()
    expect(groups(node)).toEqual(['ff02::1:ff00:1'])
    expect(groups(node, 'eth1')).toEqual(['ff02::1:ff00:1', 'ff02::1:ff00:2'])
    node.setLink({ name: 'eth2', mac: mac('02:00:00:00:00:03'), addresses: [linkLocal] })
    await listen()
    expect(groups(node, 'eth2')).toEqual(['ff02::1:ff00:1'])
    node.setLink({ name: 'eth0', up: false })
    node.setLink({ name: 'eth0', up: true })
    await listen(10_000)
    expect(groups(node)).toEqual(['ff02::1:ff00:1'])
    expect(await ask('fd00::1')).toContain('answer fd00::1 02:00:00:00:00:03')
  })

  it('joins a thousand groups in batches', async () => {
    const { announcer, node, listen, clock } = await settled()
    const many = Array.from({ length: 1000 }, (_, i) => advertise(`fd00::${(i + 1).toString(16)}`))
    announcer.announce(many)
    expect(groups(node).length).toBe(100)
    announcer.announce(many.slice(0, 500))
    await listen(100)
    expect(groups(node).length).toBe(500)
    announcer.announce(many.slice(0, 10))
    expect(groups(node).length).toBe(10)
    announcer.announce(many)
    await announcer[Symbol.asyncDispose]()
    await listen()
    expect(clock.pending).toBe(0)
  })

  it('waits for a link-local address that has passed duplicate address detection', async () => {
    const { announcer, node, listen, ask } = await settled()
    node.setLink({ name: 'eth0', addresses: [{ ...linkLocal, usable: false }] })
    announcer.announce([advertise('fd00::1')])
    expect(announcer.status()[0]?.error?.message).toContain('eth0 has no usable IPv6 link-local address')
    node.setLink({ name: 'eth0', addresses: [linkLocal] })
    expect(await listen()).toEqual(['advertisement fd00::1 02:00:00:00:00:01'])
    expect((await ask('fd00::1')).length).toBe(1)
  })
})

describe('validation and cleanup', () => {
  it('rejects an invalid advertisement with a reason', async () => {
    const { announcer } = await setUp()
    await announcer.start()
    const wrong = ['fd00::1', '10.0.0.0/24', '224.0.0.1', '255.255.255.255', '0.0.0.0', '127.0.0.1']
    announcer.announce([...wrong.map(address => advertise(address)), advertise('10.0.0.1', 'eth0')])
    for (const { error } of announcer.status().slice(0, wrong.length))
      expect(error?.code).toBe('NOT_ANNOUNCEABLE')
    expect(announcer.status().at(-1)?.error?.message).toContain(
      "options.interfaces must be 'all' or a list of names",
    )
  })

  it('deduplicates advertisements of the same address', async () => {
    const { announcer, listen } = await setUp()
    await announcer.start()
    announcer.announce([advertise('10.0.0.1'), advertise('10.0.0.1')])
    expect(await listen()).toEqual(gratuitous('10.0.0.1'))
    expect(announcer.status().length).toBe(1)
  })

  it('leaves no timers and stops replying after dispose', async () => {
    const { announcer, clock, ask, listen } = await setUp()
    await announcer.start()
    announcer.announce([advertise('10.0.0.1')])
    await listen()
    await ask('10.0.0.1')
    await announcer[Symbol.asyncDispose]()
    expect(clock.pending).toBe(0)
    expect(await ask('10.0.0.1')).toEqual([])
  })

  it('rejects invalid options', () => {
    expect(() => arp({ excludeInterfaces: ['^eth('] })).toThrow(/excludeInterfaces\[0\] is "\^eth\("/)
    for (const wrong of [
      { rounds: 0 },
      { rounds: 1.5 },
      { roundIntervalMs: 1 },
      { refreshMs: -1 },
      { refreshMs: 10 },
      { conflictGraceMs: Number.NaN },
      { interfaces: 'eth0' },
      { excludeInterfaces: '^eth' },
      { defend: 1 },
    ]) {
      const [field] = Object.keys(wrong)
      expect(() => ndp(wrong as Layer2Options)).toThrow(
        expect.objectContaining({ code: 'BAD_OPTIONS', details: { field } }),
      )
    }
  })
})

describe('random changes to advertisements and interfaces', () => {
  type Step =
    | { readonly announce: readonly { readonly address: string; readonly interfaces: unknown }[] }
    | { readonly link: string; readonly up: boolean; readonly carrier: boolean; readonly mac: number }
    | { readonly remove: string }

  const addresses = ['10.0.0.1', '10.0.0.2', '10.0.0.3']
  const names = ['eth0', 'eth1']
  const choices = fc.constantFrom<unknown>('all', ['eth0'], ['eth1'], [])
  const steps: fc.Arbitrary<Step> = fc.oneof(
    fc.record({
      announce: fc.uniqueArray(fc.record({ address: fc.constantFrom(...addresses), interfaces: choices }), {
        selector: one => one.address,
      }),
    }),
    fc.record({
      link: fc.constantFrom(...names),
      up: fc.boolean(),
      carrier: fc.boolean(),
      mac: fc.integer({ min: 1, max: 9 }),
    }),
    fc.record({ remove: fc.constantFrom(...names) }),
  )

  it('exactly the selected and usable interfaces answer for an address, with their current MAC', async () => {
    await fc.assert(
      fc.asyncProperty(fc.array(steps, { maxLength: 8 }), async script => {
        const { announcer, node, client, ask, listen, clock } = await setUp()
        const links = new Map([['eth0', { works: true, mac: '02:00:00:00:00:01' }]])
        let desired: readonly { readonly address: string; readonly interfaces: unknown }[] = []
        await announcer.start()
        for (const step of script) {
          if ('announce' in step) {
            desired = step.announce
            announcer.announce(desired.map(one => advertise(one.address, one.interfaces)))
          } else if ('remove' in step) {
            links.delete(step.remove)
            node.removeLink(step.remove)
          } else {
            // No two interfaces of a host share a MAC address here: the client distinguishes them by it.
            const text = `02:00:00:00:0${names.indexOf(step.link)}:0${step.mac}`
            links.set(step.link, { works: step.up && step.carrier, mac: text })
            node.setLink({ name: step.link, up: step.up, carrier: step.carrier, mac: mac(text) })
          }
          await listen(10_000)
          for (const address of addresses) {
            const interfaces = desired.find(one => one.address === address)?.interfaces ?? []
            const via = names.filter(
              name =>
                links.get(name)?.works && (interfaces === 'all' || (interfaces as string[]).includes(name)),
            )
            const wanted = via.flatMap(name => answer(address, links.get(name)?.mac))
            expect((await ask(address)).sort()).toEqual(wanted.sort())
            const status = announcer.status().find(one => one.address === address)
            expect(status?.via ?? []).toEqual(via)
          }
        }
        await announcer[Symbol.asyncDispose]()
        client.removeLink('eth0')
        expect(clock.pending).toBe(0)
      }),
      { numRuns: 40 },
    )
  })
})
