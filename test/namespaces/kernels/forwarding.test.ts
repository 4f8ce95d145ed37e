import { afterAll, beforeAll, expect, it } from 'vitest'
import { eventually } from '../../support/eventually.ts'
import { clientAddresses, DsrLab, podAddress, port, vips } from '../../support/lab/dsr-lab.ts'
import { type Flow, outcomesOf } from '../../support/lab/flows.ts'
import { describeLab } from '../../support/lab/needs.ts'

describeLab('two hosts with --accept forward', ['nft', 'conntrack'], () => {
  let lab: DsrLab
  const flows: Flow[] = []

  beforeAll(async () => {
    lab = await DsrLab.build('forward', 2)
    await lab.writePods(['2.1'])
  })
  afterAll(() => lab?.[Symbol.asyncDispose]())

  it('forward connections to a Pod on the other host', async () => {
    await lab.served('plain', ['2.1'], false)
  })

  it('preserve the client source IP with DSR, and report no fault', async () => {
    await eventually(
      'DSR on n01',
      () => lab.sh('n01', 'nft list tables'),
      tables => tables.includes('netdev carillon-direct\n'),
      { withinMs: 20_000 },
    )
    await lab.served('direct', ['2.1'], true)
    for (const family of [4, 6] as const)
      for (const protocol of ['tcp', 'udp'] as const)
        for (const flow of await lab.client.openMany(5, { to: vips.direct[family], port, protocol })) {
          expect(flow.first).toMatchObject({
            result: podAddress('2.1', family),
            client: clientAddresses[family],
          })
          flows.push(flow)
        }
    for (const node of lab.speakers.nodes) expect((await lab.speakers.status(node))?.faults ?? []).toEqual([])
  })

  it('keep DSR flows when a Pod is added', async context => {
    context.skip(flows.length === 0, 'DSR does not work')
    await lab.setPods(['1.1', '2.1'])
    expect(await outcomesOf(flows)).toEqual({ kept: 20 })
  })

  it('restore their rules after a firewall reload', async context => {
    context.skip(flows.length === 0, 'DSR does not work')
    await lab.sh('n01', 'nft flush ruleset')
    await lab.setPods(['2.1'])
    expect(await outcomesOf(flows)).toEqual({ kept: 20 })
  })

  it('keep DSR flows when the owner of the VIP fails', async context => {
    context.skip(flows.length === 0, 'DSR does not work')
    await lab.speakers.disconnect('n01')
    // The Pod is now on the owner's host, so neither Service masquerades its clients.
    for (const name of ['plain', 'direct'] as const) await lab.served(name, ['2.1'], true)
    expect(await outcomesOf(flows)).toEqual({ kept: 20 })
  })
})
