import { expect, it } from 'vitest'
import { describeLab } from '../../../support/lab/needs.ts'
import { AnycastLab, anycastPrograms, type HostSpeaker } from '../../../support/peers/anycast/anycast-lab.ts'
import { carillonRun, library } from '../../../support/peers/anycast/carillon-speakers.ts'
import { hosts, site } from '../../../support/peers/anycast/site.ts'

const peer = { gracefulRestart: true }

/** `accept: forward` needs a Service with ports. */
const manifests = `
{ apiVersion: metallb.io/v1beta1, kind: IPAddressPool, metadata: { name: web }, spec: { addresses: [${site.vip}/32], autoAssign: true } }
---
{ apiVersion: metallb.io/v1beta1, kind: BGPAdvertisement, metadata: { name: web } }
---
{ apiVersion: v1, kind: Service, metadata: { name: web }, spec: { type: LoadBalancer, ports: [{ port: 80 }] } }
`

async function forwarding(lab: AnycastLab): Promise<HostSpeaker> {
  const file = await lab.file('web.yaml', manifests)
  return carillonRun({ peer, top: { addresses: undefined, manifests: [file], accept: 'forward' } })
}

describeLab('stopping a speaker that has graceful restart', anycastPrograms, () => {
  it.each([
    { name: 'accept local', router: 'frr', speakerIn: () => carillonRun({ peer }) },
    { name: 'accept local', router: 'bird', speakerIn: () => carillonRun({ peer }) },
    { name: 'accept forward', router: 'frr', speakerIn: forwarding },
    { name: 'the library', router: 'bird', speakerIn: () => library({ peer }) },
  ] as const)(
    'a planned restart breaks no connection, and SIGTERM drains: $name behind $router',
    async ({ router, speakerIn }) => {
      await using lab = await AnycastLab.build('planned', { router })
      const speaker = await speakerIn(lab)
      await lab.startSpeakers(speaker)

      const duringRestart = await lab.trafficDuring(() => lab.rollingRestart(speaker))
      expect(duringRestart).toMatchObject({ lost: 0, reset: 0, broken: 0, servers: hosts })

      const duringStop = await lab.trafficDuring(() => lab.stop('a', 'SIGTERM'))
      expect(duringStop).toMatchObject({ lost: 0 })
      expect(await lab.nextHops()).toEqual(['b', 'c'])
      expect(await lab.localAddresses('a')).not.toContain(site.vip)
      expect(await lab.run('a', 'nft', 'list', 'ruleset')).not.toContain(site.vip)
    },
  )
})
