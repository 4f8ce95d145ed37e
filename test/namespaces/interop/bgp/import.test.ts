import { fileURLToPath } from 'node:url'
import { afterAll, beforeAll, expect, it } from 'vitest'
import { eventually } from '../../../support/eventually.ts'
import { embed } from '../../../support/lab/embedded.ts'
import { describeLab } from '../../../support/lab/needs.ts'
import type { OurSpeaker } from '../../../support/peers/our-speaker.ts'
import { RouterLab } from '../../../support/peers/routers/router-lab.ts'
import { type RouterKind, routerPrograms } from '../../../support/peers/routers/routers.ts'

const ourAs = 65_010
const routerAs = 65_020
const kinds: readonly RouterKind[] = ['frr', 'bird', 'gobgp']
const TABLE = 100

describeLab('route import', routerPrograms, () => {
  let lab: RouterLab
  let speaker: OurSpeaker

  const ip = async (...args: readonly string[]): Promise<string> =>
    (await lab.net.exec('node', 'ip', args)).stdout
  /** The ECMP gateways of a prefix in the import table. */
  const gateways = async (prefix: string): Promise<readonly string[]> => {
    const family = prefix.includes(':') ? '-6' : '-4'
    const text = await ip(family, 'route', 'show', 'table', String(TABLE), 'exact', prefix)
    return [...text.matchAll(/via (?:inet6 )?(\S+)/g)].map(([, address = '']) => address).sort()
  }
  const until = (prefix: string, ...hosts: readonly string[]): Promise<unknown> => {
    const wanted = hosts.map(host => lab.address(host, prefix.includes(':') ? 6 : 4)).sort()
    let last: readonly string[] = []
    return eventually(`a route to ${prefix} via ${hosts}`, async () => {
      last = await gateways(prefix)
      return JSON.stringify(last) === JSON.stringify(wanted) || undefined
    }).catch((error: Error) => {
      throw new Error(`${error.message}; the gateways are ${last}\n${speaker.log}`)
    })
  }
  const start = async (...peers: readonly string[]): Promise<void> => {
    speaker = await lab.speaker('node', {
      importRoutes: { prefixes: ['0.0.0.0/0', '::/0', '172.16.0.0/12+'], table: TABLE },
    })
    await speaker.peers(
      ...peers.map(kind => ({
        name: kind,
        myAsn: ourAs,
        peerAsn: routerAs,
        peerAddress: lab.address(kind),
        dualStackAddressFamily: true,
        connectTimeMs: 1000,
      })),
    )
  }

  beforeAll(async () => {
    lab = await RouterLab.build('import', ['node', ...kinds])
    for (const [i, kind] of kinds.entries()) {
      const neighbors = [
        {
          address: lab.address('node'),
          remoteAs: ourAs,
          localAddress: lab.address(kind),
          families: ['ipv4', 'ipv6'] as const,
          nextHop6: lab.address(kind, 6),
        },
      ]
      const own = [`172.${16 + i}.0.0/16`, '198.51.100.0/24']
      const routes = ['0.0.0.0/0', '::/0', ...own].map(prefix => ({ prefix }))
      await lab.start(kind, kind, { as: routerAs, routerId: lab.address(kind), neighbors, routes })
    }
    await start(...kinds)
  })

  afterAll(() => lab[Symbol.asyncDispose]())

  it('installs only routes that match the filter, with ECMP across equal routers', async () => {
    await until('0.0.0.0/0', ...kinds)
    await until('::/0', ...kinds)
    for (const [i, kind] of kinds.entries()) await until(`172.${16 + i}.0.0/16`, kind)
    expect(await gateways('198.51.100.0/24')).toEqual([])
    expect(await ip('route', 'get', '203.0.113.1')).toContain(`table ${TABLE}`)
    // The host's own routes come first.
    expect(await ip('route', 'get', lab.address('frr'))).not.toContain('via')
  })

  it('restores routes and rules on netlink events after systemd-networkd or another program removes them', async () => {
    const networkd = fileURLToPath(new URL('../../../support/programs/networkd.sh', import.meta.url))
    const removals = [`unshare -m sh ${networkd}`, `ip route flush table ${TABLE}`, 'ip rule del pref 32765']
    const isRestored = async (): Promise<boolean> =>
      (await ip('route', 'get', '203.0.113.1')).includes(`table ${TABLE}`) &&
      // Routes of the host itself come first, whichever rule was missing.
      !(await ip('route', 'get', lab.address('frr'))).includes('via')
    for (const line of removals) {
      await lab.net.exec('node', 'sh', ['-c', line])
      // The fallback is a poll every 10 s. It may repair one removal in time, but not the next one.
      await eventually(`the routes and rules after ${line}`, isRestored, Boolean, { withinMs: 5000 })
      await until('0.0.0.0/0', ...kinds)
    }
  })

  it('an embedded speaker restores its routes, also after a change of their interface', async () => {
    await speaker.stop()
    const peers = [{ address: lab.address('bird'), asn: routerAs }]
    const bgp = { asn: ourAs, peers, importRoutes: { prefixes: ['0.0.0.0/0'], table: TABLE } }
    const embedded = await embed(lab, 'node', 'speak', '192.0.2.1', { bgp })
    await until('0.0.0.0/0', 'bird')
    const [, device = ''] = /dev (\S+)/.exec(await ip('route', 'get', lab.address('bird'))) ?? []
    for (const change of ['add', 'delete']) {
      await ip('address', change, '192.0.2.9/32', 'dev', device)
      await ip('route', 'flush', 'table', String(TABLE))
      await until('0.0.0.0/0', 'bird')
    }
    await embedded.close()
    await start(...kinds)
    await until('0.0.0.0/0', ...kinds)
  })

  it('yields to the rules of wg-quick, whichever starts first', async () => {
    const table = '51820'
    const local = lab.address('frr')
    const places = async (): Promise<readonly string[]> => {
      const found = await Promise.all([local, '203.0.113.1'].map(to => ip('route', 'get', to)))
      return found.map(text => /table (\d+)/.exec(text)?.[1] ?? 'main')
    }
    /** The commands of wg-quick for AllowedIPs = 0.0.0.0/0, with the loopback interface in place of the tunnel. */
    const up = async (): Promise<void> => {
      await ip('route', 'add', '0.0.0.0/0', 'dev', 'lo', 'table', table)
      await ip('rule', 'add', 'not', 'fwmark', table, 'table', table)
      await ip('rule', 'add', 'table', 'main', 'suppress_prefixlength', '0')
    }
    const down = async (): Promise<void> => {
      while ((await ip('rule', 'show')).includes(`lookup ${table}`))
        await ip('rule', 'delete', 'table', table)
      while ((await ip('rule', 'show')).includes('from all lookup main suppress_prefixlength 0'))
        await ip('rule', 'delete', 'table', 'main', 'suppress_prefixlength', '0')
      await ip('route', 'flush', 'table', table)
    }
    await up()
    expect(await places()).toEqual(['main', table])
    await down()
    expect(await places()).toEqual(['main', String(TABLE)])

    await speaker.stop()
    await up()
    await start(...kinds)
    await until('0.0.0.0/0', ...kinds)
    expect(await places()).toEqual(['main', table])
    await speaker.stop()
    expect(await places()).toEqual(['main', table])
    await start(...kinds)
    await until('0.0.0.0/0', ...kinds)
    await down()
    expect(await places()).toEqual(['main', String(TABLE)])
  })

  it('leaves routes after a crash, and the next speaker removes the routes that no peer announces', async () => {
    await speaker.kill()
    await until('0.0.0.0/0', ...kinds)
    await start('frr')
    await until('0.0.0.0/0', 'frr')
    await until('172.17.0.0/16')
  })

  it('removes imported routes and their rules when the speaker stops', async () => {
    await speaker.stop()
    expect(await gateways('0.0.0.0/0')).toEqual([])
    expect(await ip('rule')).not.toContain(String(TABLE))
    expect(await ip('-6', 'rule')).not.toContain('suppress_prefixlength')
  })
})
