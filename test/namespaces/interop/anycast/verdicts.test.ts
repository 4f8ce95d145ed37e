import { execPath } from 'node:process'
import type { VipVerdict } from '@carillon/core'
import { expect, it } from 'vitest'
import { describeLab } from '../../../support/lab/needs.ts'
import { AnycastLab, anycastPrograms } from '../../../support/peers/anycast/anycast-lab.ts'
import { bin, carillonRun } from '../../../support/peers/anycast/carillon-speakers.ts'
import { hosts, site } from '../../../support/peers/anycast/site.ts'

interface Status {
  readonly services: readonly { readonly verdicts?: readonly (VipVerdict & { readonly address: string })[] }[]
}

/** Waits until `carillon status` shows a verdict on host a, and checks the exit code of `--check`. */
async function expectVerdict(lab: AnycastLab, vip: string, expected: Partial<VipVerdict>): Promise<void> {
  const verdict = async (): Promise<VipVerdict | undefined> => {
    const { services }: Status = JSON.parse(await lab.run('a', execPath, bin, 'status', '--json'))
    return services.flatMap(({ verdicts = [] }) => verdicts).find(({ address }) => address === vip)
  }
  await expect.poll(verdict, { timeout: 45_000, interval: 1000 }).toMatchObject(expected)
  const { code } = await lab.net.exec('a', execPath, [bin, 'status', '--check'])
  expect(code).toBe(expected.state === 'serving' ? 0 : 1)
}

describeLab('verdicts of routed VIPs', anycastPrograms, () => {
  it('a VIP is degraded without one router of two, and down without both', async () => {
    await using lab = await AnycastLab.build('verdict', { router: 'frr' })
    const second = await lab.addSecondRouter()
    const peers = [site.gateway, site.secondRouter].map(address => ({ address, asn: site.routerAs }))
    await lab.startSpeakers(carillonRun({ bgp: { peers } }))
    await expectVerdict(lab, site.vip, { state: 'serving', nodes: hosts })

    await second.stop()
    await expectVerdict(lab, site.vip, { state: 'degraded', cause: 'bgpSession' })
    expect(await lab.nextHops()).toEqual(hosts)

    await lab.router.stop()
    await expectVerdict(lab, site.vip, { state: 'down' })
  })

  it('a VIP is down if no session carries its family', async () => {
    const ipv6Vip = '2001:db8::80'
    await using lab = await AnycastLab.build('verdict', { router: 'bird' })
    await lab.startSpeakers(carillonRun({ top: { addresses: [site.vip, ipv6Vip] } }))
    await expectVerdict(lab, ipv6Vip, { state: 'down' })
  })

  it('a VIP is degraded if BFD never comes up', async () => {
    await using lab = await AnycastLab.build('verdict', { router: 'bird', bfd: false })
    await lab.startSpeakers(carillonRun({ peer: { bfd: true } }))
    await expectVerdict(lab, site.vip, { state: 'degraded', cause: 'bgpSession' })
  })
})
