import { expect, it } from 'vitest'
import { clientMac } from './client-mac.ts'
import { dhcp4 } from './dhcp4.ts'
import { Lab, minute, pool } from './test-support/lab.ts'

const cluster = 'carillon/6f1c2d3e-0000-4000-8000-0123456789ab/'
const longest = `${cluster}${'n'.repeat(40)}/${'s'.repeat(40)}`
const tooLong = `${longest}s`

// Servers store these values: a change gives existing leases other IPs.
it.each([
  ['carillon/web', 'fa:a6:ac:0f:56:f6', '00636172696c6c6f6e2f776562'],
  [longest, '0e:34:ea:df:ab:be', `00${Buffer.from(longest).toString('hex')}`],
  [tooLong, '9a:a7:a1:65:c2:25', undefined],
  ['é'.repeat(64), '86:58:36:d7:e6:80', undefined],
  ['x'.repeat(300), '0e:4e:2c:a9:e9:cb', undefined],
])(
  'name %# has a fixed chaddr, and a client identifier only if that fits in 128 bytes',
  async (identifier, mac, hex) => {
    const lab = await Lab.build()
    const messages = await lab.capture()
    const lease = await lab.open('a', { identifier })
    await lab.pass(10 * minute)
    const sent = messages.filter(({ type }) => type === 'discover' || type === 'request')
    expect([lease.mac, lease.current?.address]).toEqual([mac, pool[0]])
    expect(new Set(sent.map(one => one.identifier && Buffer.from(one.identifier).toString('hex')))).toEqual(
      new Set([hex]),
    )
  },
)

it.each([true, false])(
  'keeps a lease that the server has bound to an over-long identifier (authoritative: %s)',
  async authoritative => {
    const lab = await Lab.build({ authoritative })
    const [address, server] = ['10.0.0.52', '10.0.0.1']
    const host = lab.host('earlier')
    const identifier = new TextEncoder().encode(`\0${tooLong}`)
    const request = {
      type: 'request',
      transaction: 1,
      clientMac: clientMac(tooLong),
      identifier,
      requestedAddress: address,
      server,
    } as const
    host.transmit(
      'eth0',
      dhcp4.encode(request, { mac: new Uint8Array(6).fill(2), addresses: [] }) ?? new Uint8Array(),
    )
    await lab.pass(minute)
    expect(lab.server.leased).toEqual([address])
    const last = {
      address,
      server,
      prefixLength: 24,
      until: new Date(lab.clock.date().getTime() + 9 * minute),
    }
    const lease = await lab.open('a', { identifier: tooLong, last })
    const seen = new Set<string | undefined>()
    lease.events.on('lease:changed', () => seen.add(lease.current?.address))
    await lab.pass(60 * minute)
    expect([[...seen], lab.server.leased]).toEqual([[address], [address]])
  },
)

it('a lease with a long name gets another address when the server revokes the old one', async () => {
  const lab = await Lab.build({ authoritative: true })
  await lab.open('a', { identifier: tooLong })
  await lab.pass(minute)
  lab.server.giveAway('10.0.0.50')
  await lab.pass(6 * minute)
  expect(lab.each()).toEqual(['10.0.0.51'])
})
