import { expect, it } from 'vitest'
import { eventually } from '../../support/eventually.ts'
import { clientAddresses, DsrLab, podAddress, port, vips } from '../../support/lab/dsr-lab.ts'
import { outcomesOf } from '../../support/lab/flows.ts'
import { describeLab } from '../../support/lab/needs.ts'

describeLab('direct server return (DSR)', ['nft', 'conntrack', 'arping'], () => {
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

  it('with the policy Local, keeps the flows of a terminating Pod when the VIP moves to a ready Pod', async () => {
    await using lab = await DsrLab.build('dsr-local', 2, 'lan')
    await lab.setServices({ spec: { externalTrafficPolicy: 'Local' } })
    await lab.writePods(['1.1', '2.1'])
    await lab.served('direct', ['1.1'], true)
    const to = vips.direct[4]
    const labelled = (host: string) => lab.sh(host, `nft list chain ip carillon-direct vip-${to} || true`)
    for (const [host, pod] of [
      ['n01', '1.1'],
      ['n02', '2.1'],
    ] as const)
      await eventually(
        `the DSR rules of ${host}`,
        () => labelled(host),
        rules => rules.includes(podAddress(pod)),
      )
    const flows = [...(await lab.client.openMany(10, { to, port }))]

    // The standby serves a client that reaches it before its rules know of the move.
    const mac = await lab.speakers.mac('n02')
    await lab.sh('client', `ip neighbour replace ${to} dev eth0 lladdr ${mac} nud permanent`)
    const early = await lab.client.openMany(10, { to, port })
    expect(new Set(early.map(({ first }) => first.result))).toEqual(new Set([podAddress('2.1')]))
    flows.push(...early)
    expect(await outcomesOf(flows)).toEqual({ kept: 20 })

    await lab.writePods(['2.1'], [], ['1.1'])
    // An earlier request would take the client back to n01, which resets the flows that n02 has accepted.
    await eventually(
      'only n02 to answer ARP',
      () => lab.speakers.arping(to),
      macs => String(macs) === mac,
    )
    await lab.sh('client', `ip neighbour delete ${to} dev eth0`)
    await lab.served('direct', ['2.1'], true)
    expect(await lab.speakers.neighbour(to)).toBe(mac)
    expect(await outcomesOf(flows)).toEqual({ kept: 20 })
  })
})
