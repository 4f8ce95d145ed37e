import { MemorySource, Speaker } from '@carillon/core'
import { noMetrics, silentLogger } from '@carillon/runtime'
import { FakeClock, MemoryMembership, MemoryNetwork, seededRandom } from '@carillon/runtime/testing'
import { expect, it } from 'vitest'
import { Timeline } from './timeline.ts'

const metallb = { apiVersion: 'metallb.io/v1beta1', metadata: { name: 'lan' } }
const common = [
  { ...metallb, kind: 'IPAddressPool', spec: { addresses: ['10.0.0.0/24', 'fd00::/120'] } },
  { ...metallb, kind: 'L2Advertisement', spec: {} },
]
const dualStack = {
  apiVersion: 'v1',
  kind: 'Service',
  metadata: { name: 'web', annotations: { 'metallb.io/loadBalancerIPs': '10.0.0.9,fd00::9' } },
  spec: { type: 'LoadBalancer', ipFamilyPolicy: 'RequireDualStack', ports: [{ port: 80 }] },
}

it('lets a search find a Service by its name and by each IP, also after its removal', async () => {
  const clock = new FakeClock()
  const random = seededRandom(1)
  const source = new MemorySource([...common, dualStack])
  await using speaker = new Speaker({
    node: 'a',
    standalone: true,
    version: '1.0.0',
    source,
    membership: new MemoryMembership('a'),
    announcers: [],
    clock,
    random,
    network: new MemoryNetwork({ clock, random }).host('a', '10.0.0.1'),
    log: silentLogger,
    metrics: noMetrics,
  })
  const timeline = Timeline.of(speaker)
  await speaker.start()
  await clock.advanceAsync(5000)
  source.set(common)
  await clock.advanceAsync(5000)

  const subjects = { addresses: ['10.0.0.9'], searchTerms: ['default/web', '10.0.0.9', 'fd00::9'] }
  expect(timeline.list().filter(({ type }) => type === 'moved')).toMatchObject([
    { message: 'removed, and released by a', ...subjects },
    { message: 'announced', ...subjects },
  ])
})
