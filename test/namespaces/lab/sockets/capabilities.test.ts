import { afterAll, beforeAll, expect, test } from 'vitest'
import { Namespace } from '../../../support/lab/namespace.ts'
import { describeLab } from '../../../support/lab/needs.ts'
import { runProgram } from '../../../support/lab/program.ts'

describeLab('a process without capabilities', ['setpriv', 'nft'], () => {
  let host: Namespace
  beforeAll(() => {
    host = new Namespace('host')
    host.run('sysctl', '-qw', 'net.ipv4.ip_unprivileged_port_start=1024')
  })
  afterAll(() => host.remove())

  async function errors(...nodeFlags: readonly string[]): Promise<unknown> {
    const through = ['setpriv', '--bounding-set=-all', '--inh-caps=-all']
    const { out, err, status } = await host.inside(() =>
      runProgram('unprivileged.ts', { through, nodeFlags }),
    )
    expect(status, err).toBe(0)
    return JSON.parse(out)
  }

  const ports = {
    udp: 'CAP_NET_BIND_SERVICE',
    listen: 'CAP_NET_BIND_SERVICE',
    connect: 'CAP_NET_BIND_SERVICE',
  }

  test('gets errors that name the missing capability', async () => {
    expect(await errors()).toEqual({
      ...ports,
      frames: 'CAP_NET_RAW',
      routes: 'CAP_NET_ADMIN',
      addresses: 'CAP_NET_ADMIN',
      nftables: 'CAP_NET_ADMIN',
    })
  })

  test('gets the same advice for low ports without the addon', async () => {
    expect(await errors('--no-addons')).toMatchObject({ ...ports, frames: 'SOCKETS_UNAVAILABLE' })
  })
})
