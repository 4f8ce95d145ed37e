import { MemorySource, Speaker, type SpeakerStatus } from '@carillon/core'
import { type Plan, parseResource, type Resource } from '@carillon/model'
import { withFacts } from '@carillon/model/unstable'
import { FakeClock, MemoryNetwork, RecordingLogger, seededRandom } from '@carillon/runtime/testing'
import type { AddressRow } from '@carillon/web'
import { expect, it } from 'vitest'
import { prometheusMetrics } from '../http/metrics.ts'
import { AddressTable } from './address-table.ts'
import { explanation } from './explanation.ts'
import { writtenServices } from './outages.ts'

const vip = '10.0.0.9'

const service = (name: string, address: string): unknown => ({
  apiVersion: 'v1',
  kind: 'Service',
  metadata: { name, annotations: { 'metallb.io/loadBalancerIPs': address } },
  spec: { type: 'LoadBalancer', ports: [{ port: 80 }] },
})

/** A plan with one VIP whose advertisement selects no node, and one that lies outside the pool. */
async function outagePlan(origin: 'host' | undefined): Promise<{ plan: Plan; status: SpeakerStatus }> {
  const common = { apiVersion: 'metallb.io/v1beta1', metadata: { name: origin ? 'host-addresses' : 'lan' } }
  const objects = [
    { ...common, kind: 'IPAddressPool', spec: { addresses: ['10.0.0.0/24'] } },
    { ...common, kind: 'L2Advertisement', spec: { nodeSelectors: [{ matchLabels: { rack: 'none' } }] } },
    service('web', vip),
    service('outside', '10.9.9.9'),
  ].map(object => withFacts(parseResource(object)?.resource as Resource, { origin }))
  const clock = new FakeClock()
  const random = seededRandom(1)
  await using speaker = new Speaker({
    node: 'a',
    standalone: true,
    version: '1.0.0',
    source: new MemorySource(objects),
    announcers: [],
    clock,
    random,
    network: new MemoryNetwork({ clock, random }).host('a', '10.0.0.1'),
    log: new RecordingLogger(),
    metrics: prometheusMetrics(),
  })
  await speaker.start()
  await expect.poll(() => speaker.plan).toBeDefined()
  return { plan: speaker.plan as Plan, status: speaker.status(vip) }
}

it.each([
  ['the VIPs of a host', 'host', [], '10.9.9.9', 'the host is not in the nodes of the VIP'],
  ['Services', undefined, ['default/web'], 'default/outside', expect.stringContaining('advertisement')],
] as const)('words an outage of %s in their own terms', async (_, origin, services, pending, sentence) => {
  const { plan, status } = await outagePlan(origin)
  const table = new AddressTable()
  table.update(plan, () => undefined, new Date(0))
  expect(writtenServices(plan, vip)).toEqual(services)
  expect(table.totals).toEqual({ services: 2, pending: 1, addresses: 1, announced: 0 })
  expect(table.pending).toMatchObject([{ service: pending }])
  const explained = explanation(plan, table.row(vip) as AddressRow, status)
  expect(explained?.silent).toMatchObject([{ sentence }])
})
