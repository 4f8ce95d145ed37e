import { systemNetwork, type TunnelOptions } from '@carillon/sockets'
import { openTunnel, removeTunnel } from '@carillon/sockets/unstable'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { Namespace } from '../../support/lab/namespace.ts'
import { describeLab } from '../../support/lab/needs.ts'

describeLab('routes, policy rules and interfaces of other programs', [], () => {
  let host: Namespace
  let link: number

  const ip = (...lines: readonly string[]): string => lines.map(line => host.ip(...line.split(' '))).join('')
  const state = (): string =>
    ip('-4 rule', '-6 rule', '-4 route show table all', '-6 route show table all', '-br link')

  beforeEach(() => {
    host = new Namespace('foreign')
    host.enter()
    ip(
      'link add eth0 type bridge',
      'link set eth0 addrgenmode none',
      'address add 10.0.0.1/24 dev eth0',
      'address add fd00::1/64 dev eth0 nodad',
      'link set eth0 up',
    )
    link = Number.parseInt(ip('-o link show eth0'), 10)
  })

  afterEach(() => {
    host.leave()
    host.remove()
  })

  describe('with --bgp-import', () => {
    const route = (prefix: string, address: string) => ({ prefix, nextHops: [{ address, link }] })

    it('keeps foreign entries with the same table, priority or protocol', async () => {
      ip(
        // Without a priority, the first rule of a host gets the same one as the rules of Carillon.
        'rule add from 10.0.0.1 table 100',
        '-6 rule add from fd00::1 table 100',
        'rule add priority 100 table 100 protocol bgp',
        'route add 10.1.0.0/16 via 10.0.0.9 table 100',
        'route add 10.2.0.0/16 via 10.0.0.9 table 100 protocol bgp metric 20',
        'route add 10.2.0.0/16 via 10.0.0.9 table 101 protocol bgp metric 1024',
      )
      const before = state()
      const table = await systemNetwork().routeTable(100)
      await table.set([route('10.1.0.0/16', '10.0.0.2'), route('10.2.0.0/16', '10.0.0.2')])
      expect(ip('route show table 100').match(/via 10.0.0.2 /g)).toHaveLength(2)
      await table[Symbol.asyncDispose]()
      expect(state()).toBe(before)
    })

    it.each([
      ['10.1.0.0/16', '10.0.0.9', '10.0.0.2'],
      ['fd01::/64', 'fd00::9', 'fd00::2'],
    ])('does not replace a foreign route to %s with the same metric', async (prefix, foreignHop, hop) => {
      ip(`route add ${prefix} via ${foreignHop} table 100 metric 1024`)
      const before = state()
      const table = await systemNetwork().routeTable(100)
      await expect(table.set([route(prefix, hop), route('10.2.0.0/16', '10.0.0.2')])).rejects.toThrow(
        `table 100 has a route to ${prefix} that Carillon did not create`,
      )
      expect(ip('route show table 100')).toContain('10.2.0.0/16 via 10.0.0.2')
      await table[Symbol.asyncDispose]()
      expect(state()).toBe(before)
    })

    it('replaces or removes the entries left by a previous Carillon process', async () => {
      const before = state()
      ip(
        'rule add priority 32765 table 100 protocol bgp',
        'route add 10.1.0.0/16 via 10.0.0.9 table 100 protocol bgp metric 1024',
        'route add 10.2.0.0/16 via 10.0.0.9 table 100 protocol bgp metric 1024',
        'route add fd01::/64 via fd00::9 table 100 protocol bgp metric 1024',
      )
      const table = await systemNetwork().routeTable(100)
      await table.set([route('10.1.0.0/16', '10.0.0.2'), route('fd01::/64', 'fd00::2')])
      expect(ip('route show table 100', '-6 route show table 100').match(/via \S+/g)).toEqual([
        'via 10.0.0.2',
        'via fd00::2',
      ])
      await table[Symbol.asyncDispose]()
      expect(state()).toBe(before)
    })
  })

  describe('with the tunnels of egress and direct server return', () => {
    const options: TunnelOptions = { name: 'carillon0', id: 7946, port: 7948, address: '10.0.0.1', mtu: 1450 }

    it('keeps foreign entries with the same priority, mark or table', async () => {
      ip(
        'rule add priority 794 fwmark 1 table 100',
        'rule add priority 794 fwmark 0x200/0xf00 table 100',
        'rule add priority 795 fwmark 1/0xfff table 100',
        'route add default via 10.0.0.9 table 794601',
        'link add carillon3 type vxlan id 1 dstport 7948',
      )
      const before = state()
      const tunnel = await openTunnel(options)
      await tunnel.set([{ address: '10.0.0.2', mark: 1 }])
      expect(ip('rule')).toContain('fwmark 0x1/0xfff lookup 794601')
      await tunnel[Symbol.asyncDispose]()
      expect(state()).toBe(before)
    })

    it.each(['bridge', 'vxlan id 7946 local 10.0.0.1 dstport 7948'])(
      'keeps a foreign interface with the same name: %s',
      async type => {
        ip(`link add carillon0 type ${type}`, 'address add 10.9.0.1/24 dev carillon0')
        const before = ip('-d address show carillon0')
        await expect(openTunnel(options)).rejects.toThrow('carillon0 exists, and Carillon did not create it')
        await removeTunnel('carillon0')
        expect(ip('-d address show carillon0')).toBe(before)
      },
    )

    it.each(['10.0.0.7', 'fd00::7'])(
      'replaces or removes the tunnel that a previous Carillon process opened from %s',
      async address => {
        const before = state()
        await openTunnel({ ...options, address })
        await removeTunnel('carillon0')
        expect(state()).toBe(before)
        await (await openTunnel({ ...options, address })).set([{ address, mark: 2 }])
        const tunnel = await openTunnel(options)
        expect(ip('-d link show carillon0')).toContain('local 10.0.0.1')
        await tunnel[Symbol.asyncDispose]()
        expect(state()).toBe(before)
      },
    )
  })
})
