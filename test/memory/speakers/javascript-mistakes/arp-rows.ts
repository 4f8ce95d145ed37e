import {
  allNodes,
  arp,
  broadcastMac,
  decodeArp,
  decodeEthernet,
  decodeIpv6,
  decodeNdp,
  encodeArp,
  encodeEthernet,
  encodeIpv6,
  encodeNdp,
  ndp,
} from '@carillon/arp'
import { Address4, Address6 } from 'ip-address'
import { expect } from 'vitest'
import { host, js, type Row, throws, works } from './row.ts'

const protocols = [
  ['arp', arp, '10.0.0.100', new Address4('10.0.0.100')],
  ['ndp', ndp, '2001:db8::100', new Address6('2001:DB8:0::100')],
] as const

const announcerRows: Row[] = protocols.flatMap(([name, protocol, ip, object]) => {
  const announces = async (desired: readonly (Address4 | Address6)[]): Promise<void> => {
    const world = host()
    const announcer = await protocol.start(world)
    announcer.announce(desired)
    await world.clock.advanceAsync(10)
    expect(announcer.status()).toMatchObject([{ address: ip, state: 'announced' }])
  }
  return [
    throws(name, 'a numeric string', 'BAD_OPTIONS rounds is "3"', () => protocol({ rounds: js('3') })),
    throws(`${name}.start`, 'text for a list', 'BAD_OPTIONS interfaces', () =>
      protocol.start({ ...host(), interfaces: js('eth0') }),
    ),
    throws(`${name}.start`, 'a misspelled option', 'TypeError did you mean "interfaces"', () =>
      protocol.start(js({ ...host(), interface: ['eth0'] })),
    ),
    works(`${name} announce`, 'an address object', () => announces([object])),
    works(`${name} announce`, 'an advertisement without options', () => announces(js([{ address: ip }]))),
    throws(`${name} announce`, 'text for a list', 'TypeError desired must be', () => announces(js(ip))),
    throws(`${name} announce`, 'an undefined address', 'TypeError desired[0]', () =>
      announces(js([undefined])),
    ),
    works(`${name} close`, 'a second close, and calls after it', async () => {
      const announcer = await protocol.start(host())
      await announcer.close()
      await announcer.close()
      announcer.announce([ip])
      announcer.askFirst?.(true)
      expect(announcer.status()).toEqual([])
    }),
  ]
})

const text: Uint8Array = js('00'.repeat(40))
const party = { mac: broadcastMac, address: text }
const codecs: readonly [call: string, expected: string, run: () => unknown][] = [
  ['decodeArp', 'BAD_ARP bytes', () => decodeArp(text)],
  ['decodeEthernet', 'TypeError bytes', () => decodeEthernet(text)],
  ['decodeIpv6', 'BAD_IPV6 bytes', () => decodeIpv6(text)],
  ['decodeNdp', 'TypeError bytes', () => decodeNdp(text, allNodes, allNodes)],
  ['encodeArp', 'TypeError sender.address', () => encodeArp({ operation: 1, sender: party, target: party })],
  [
    'encodeEthernet',
    'TypeError payload',
    () => encodeEthernet({ source: broadcastMac, destination: broadcastMac, etherType: 1, payload: text }),
  ],
  [
    'encodeIpv6',
    'TypeError source',
    () => encodeIpv6(js({ source: '::1', destination: allNodes, payload: allNodes })),
  ],
  [
    'encodeNdp',
    'TypeError target',
    () => encodeNdp({ message: 'solicitation', target: text, options: [] }, allNodes, allNodes),
  ],
]

export const arpRows: Row[] = [
  ...announcerRows,
  ...codecs.map(([call, expected, run]) =>
    throws(call, 'text for bytes', `${expected} must be a Uint8Array`, run),
  ),
]
