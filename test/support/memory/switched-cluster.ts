import { expect } from 'vitest'
import { Cluster } from '../simulator/cluster.ts'
import { inject } from '../simulator/faults.ts'
import type { Fault, Scenario } from '../simulator/scenario.ts'
import { SwitchPort } from '../simulator/site/switch-port.ts'

/** A cluster in which n1 holds all VIPs. */
export async function formed(settings: Partial<Scenario>, policedAt?: number) {
  const scenario = { seed: 1, nodes: 2, vips: [], faults: [], gateway: true, preferredNode: 1, ...settings }
  const cluster = new Cluster(scenario, false)
  const { site, client, nodes } = cluster
  const ports = nodes.map(({ name }) => new SwitchPort(site, name, policedAt))
  /** The nodes in the client's cache. */
  const cached = () => [...new Set(scenario.vips.map(vip => client.cache.get(vip)))].join()
  const sendTraffic = () => {
    client.sendTraffic()
    site.clock.after(100, sendTraffic)
  }
  sendTraffic()
  await cluster.form()
  await site.run(5000)
  expect(cached()).toBe('n1')
  const holders = (vip: string, cutOff?: string) => site.holders(vip).filter(name => name !== cutOff)
  const isServedBy = (node: string, cutOff?: string) =>
    cached() === node && scenario.vips.every(vip => holders(vip, cutOff).join() === node)
  return {
    site,
    client,
    ports,
    cached,
    begin: (kind: Fault['kind'], fields: Partial<Fault> = {}) =>
      inject(cluster, { kind, node: 1, at: 0, ms: 0, ...fields }) ?? (() => {}),
    movesTo: (node: string, ms: number) => site.until(`${node} serves all VIPs`, ms, () => isServedBy(node)),
    /** @param cutOff a node that no frame reaches, which cannot know that it has been replaced */
    staysOn: (node: string, ms: number, cutOff?: string) =>
      site.run(ms, () => expect(isServedBy(node, cutOff), cluster.trace.lines.join('\n')).toBe(true), 100),
  }
}
