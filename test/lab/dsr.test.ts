import { expect, it } from 'vitest'
import { clientAddresses, DsrLab, podAddress, port, vips } from './support/dsr-lab.ts'
import { outcomesOf } from './support/flows.ts'
import { describeLab } from './support/needs.ts'

describeLab('direct server return (DSR)', ['nft', 'conntrack'], () => {
  it('preserves the client source IP, and keeps TCP and UDP flows when a Pod is added', async () => {
    await using lab = await DsrLab.build('dsr', 3, 'lan')
    await lab.setPods(['2.1'])
    const flows = []
    for (const family of [4, 6] as const)
      for (const protocol of ['tcp', 'udp'] as const)
        for (const flow of await lab.client.openMany(5, { to: vips.direct[family], port, protocol })) {
          expect(flow.first).toMatchObject({
            result: podAddress('2.1', family),
            client: clientAddresses[family],
          })
          flows.push(flow)
        }
    await lab.setPods(['2.1', '3.1'])
    expect(await outcomesOf(flows)).toEqual({ kept: 20 })
  })
})
