import { MemorySource } from '@carillon/core'
import { bgp } from '@carillon/speaker'
import { expect, it } from 'vitest'
import { resource, service } from '../../support/memory/resource.ts'
import { runs } from '../../support/memory/sites.ts'
import type { Instance } from '../../support/simulator/site/node.ts'
import { type Daemon, embedded } from '../../support/simulator/site/programs.ts'
import { Site } from '../../support/simulator/site/site.ts'

const manifests = [
  resource('metallb.io/v1beta1', 'IPAddressPool', 'web', { addresses: ['192.0.2.0/24'] }),
  resource('metallb.io/v1beta1', 'BGPAdvertisement', 'web', {}),
  resource('metallb.io/v1beta2', 'BGPPeer', 'absent', { myASN: 1, peerASN: 2, peerAddress: '10.9.0.99' }),
  service('192.0.2.1'),
]

it('an embedded speaker answers the queries of its peers, and is unconfirmed while it cannot', async () => {
  const site = new Site<Instance>(1, runs(manifests, { announcers: [bgp()] }))
  await site.form(['a'])
  const options = { source: new MemorySource(manifests), standalone: true, announcers: [bgp()] }
  await site.during(
    3000,
    site.start('b', environment => embedded(environment, options)),
  )
  const { speaker, routeFailures, reports } = site.on('a') as Daemon
  const explain = () => site.during(1000, routeFailures.correct(speaker.status('192.0.2.1').services))
  reports.poll()
  expect(await explain()).toMatchObject([{ announcements: [], silent: [{ node: 'a' }, { node: 'b' }] }])
  expect(reports.of('b')?.report.sessions).toMatchObject([{ peer: 'absent' }])
  site.node('b').process?.mainThread.pause()
  expect(await explain()).toMatchObject([{ announcements: [{ node: 'b' }], unconfirmed: ['b'] }])
})
