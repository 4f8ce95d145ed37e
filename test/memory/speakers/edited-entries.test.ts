import { RecordingMetrics } from '@carillon/core/testing'
import type { Gauge, Labels } from '@carillon/runtime'
import { type AddressEntry, arp, bgp } from '@carillon/speaker'
import { expect, it } from 'vitest'
import { controllers, routerAddress } from '../../support/memory/controllers.ts'
import { routerAs } from '../../support/simulator/site/router.ts'

const address = '10.9.1.1'
const failing = (): boolean => false
const missingInterface = { interfaces: ['missing0'] }

/** Lists the current series of all gauges. */
class ListedGauges extends RecordingMetrics {
  readonly series = new Set<string>()

  override gauge(name: string): Gauge {
    const textOf = (labels: Labels = {}): string => `${name} ${Object.entries(labels).sort()}`
    return {
      set: (_, labels) => this.series.add(textOf(labels)),
      remove: labels => this.series.delete(textOf(labels)),
    }
  }
}

/** Nodes with ARP and BGP, and the metrics of node a. */
async function clusterWith(entry: AddressEntry) {
  const metrics = new ListedGauges()
  const cluster = await controllers([entry], name => ({
    announcers: [arp(), bgp({ asn: 65001, peers: [{ address: routerAddress, asn: routerAs }] })],
    ...(name === 'a' && { metrics }),
  }))
  await cluster.site.run(5000)
  return { ...cluster, metrics }
}

it.each<[string, Partial<AddressEntry>]>([
  ['an owner', { preferredNodes: ['a'] }],
  ['a failing check', { healthCheck: failing }],
  ['a failing strict check', { healthCheck: failing, strictHealthCheck: true }],
  ['routes only', { layer2: false }],
  ['routes only and a failing check', { layer2: false, healthCheck: failing }],
  ['a missing interface', { layer2: missingInterface, bgp: false }],
  ['an unknown node', { nodes: ['z'] }],
])('all reports follow the renamed key of a VIP with %s', async (_, options) => {
  const { site, speaker, set, metrics } = await clusterWith({ key: 'old-key', address, ...options })
  const mentionsOf = (key: string): number => {
    const { events: _history, ...status } = speaker('a').status()
    const reports = [[...metrics.series], status, speaker('a').held, speaker('a').state(key)]
    return JSON.stringify(reports).split(key).length - 1
  }
  await site.run(10_000)
  const before = mentionsOf('old-key')

  await set([{ key: 'new-key', address, ...options }])
  await site.run(2000)
  expect([mentionsOf('old-key'), mentionsOf('new-key')]).toEqual([0, before])
})

it('a node holds a routed VIP once its entry no longer needs a missing interface', async () => {
  const { speaker, set, states } = await clusterWith({ key: 'web', address, layer2: missingInterface })
  expect(speaker('a').held).toEqual([])

  await set([{ key: 'web', address, layer2: false }])
  expect(speaker('a').held).toEqual([{ key: 'web', address }])
  expect(states('web')).toEqual(['Announced undefined'])

  await set([{ key: 'web', address, layer2: missingInterface }])
  expect(speaker('a').held).toEqual([])
})
