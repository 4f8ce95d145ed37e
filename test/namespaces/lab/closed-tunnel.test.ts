import { LabNet } from '@carillon/cli/unstable'
import { expect, it } from 'vitest'
import { closedTunnel } from '../../../packages/host/src/egress/egress-rules.ts'
import { tunnelDevice, tunnelPort } from '../../../packages/host/src/egress/tunnel.ts'
import { describeLab } from '../../support/lab/needs.ts'

describeLab('the egress tunnel before its rules are loaded', ['nft', 'ping'], () => {
  it('drops its own packets, but not those of a DSR tunnel on the same UDP port', async () => {
    await using net = new LabNet('closed')
    await net.bridge('switch')
    for (const [host, own, peer] of [
      ['a', 1, 2],
      ['b', 2, 1],
    ] as const) {
      await net.host(host)
      await net.join('switch', host, [`10.77.0.${own}/24`])
      for (const [device, id] of [
        [tunnelDevice, 1],
        ['dsr', 2],
      ] as const) {
        const vxlan = `vxlan id ${id} remote 10.77.0.${peer} dstport ${tunnelPort}`
        await net.ipIn(host, 'link', 'add', device, 'up', 'type', ...vxlan.split(' '))
        await net.ipIn(host, 'address', 'add', `10.78.${id}.${own}/24`, 'dev', device)
      }
    }
    const reaches = async (address: string, seconds: number): Promise<boolean> =>
      (await net.exec('a', 'ping', ['-c', '1', '-w', `${seconds}`, address])).code === 0
    expect(await reaches('10.78.1.2', 10)).toBe(true)
    expect((await net.exec('b', 'nft', [closedTunnel])).code).toBe(0)
    expect([await reaches('10.78.1.2', 1), await reaches('10.78.2.2', 10)]).toEqual([false, true])
  })
})
