import { expect, it } from 'vitest'
import { eventually } from '../../eventually.ts'
import { configuration, webService } from '../objects.ts'
import { requestsWhile } from '../requests.ts'
import type { ScenarioCluster } from '../scenario-cluster.ts'

const system = ['--namespace', 'metallb-system']
const pool = 'beside'
/** IPs of the pool: three that are already in use (by a node, as an external IP, by another load balancer), then two free IPs. */
const [onNode, external, fromOther, first, next] = [224, 225, 226, 227, 228].map(n => `10.89.0.${n}`) as [
  string,
  string,
  string,
  string,
  string,
]

/** A Service that requests `address`, or any IP of the pool. */
const request = (name: string, address?: string, spec: object = {}): object =>
  webService(
    name,
    { 'metallb.io/address-pool': pool, ...(address && { 'metallb.io/loadBalancerIPs': address }) },
    { ipFamilyPolicy: 'SingleStack', ...spec },
  )

/** Tests IPs that are in use outside Carillon, and pools that are deleted and recreated. */
export function testAddressesInUse(running: () => ScenarioCluster): void {
  const read = (name: string, path: string): Promise<string> =>
    running().kubectl('get', 'service', name, '-o', `jsonpath=${path}`)
  const has = (name: string, address: string): Promise<true> =>
    eventually(`${name} to have ${address}`, async () => {
      const found = await read(name, '{..ingress[*].ip}')
      return found === address || undefined
    })
  const warned = (name: string, words: string): Promise<true> =>
    eventually(`an event of ${name} with "${words}"`, async () => {
      const selector = `involvedObject.name=${name}`
      const events = await running().kubectl('get', 'events', '--field-selector', selector, '-o', 'yaml')
      return events.replace(/\s+/g, ' ').includes(words) || undefined
    })

  it('does not assign an IP that a node, a Gateway or another load balancer uses', async () => {
    const cluster = running()
    const [node = ''] = cluster.nodes
    await cluster.net.ipIn(node, 'address', 'add', `${onNode}/32`, 'dev', 'eth0')
    await cluster.apply(
      configuration('IPAddressPool', pool, { addresses: ['10.89.0.224/29'], autoAssign: false }),
      configuration('L2Advertisement', pool, { ipAddressPools: [pool] }),
      webService('gateway', {}, { type: 'ClusterIP', externalIPs: [external] }),
      request('vip', undefined, { loadBalancerClass: 'kube-vip.io/kube-vip-class' }),
    )
    const status = JSON.stringify({ status: { loadBalancer: { ingress: [{ ip: fromOther }] } } })
    await cluster.kubectl(
      'patch',
      'service',
      'vip',
      '--subresource=status',
      '--type=merge',
      '--patch',
      status,
    )
    await eventually('the speaker to report the address on its node', async () => {
      const states = await cluster.kubectl('get', 'configurationstates', ...system, '-o', 'yaml')
      return states.includes(onNode) || undefined
    })
    await cluster.apply(request('first'), request('greedy', onNode), request('twice', external))
    await has('first', first)
    await warned('greedy', `the requested address ${onNode} is in use by node ${node}`)
    await warned('twice', `the requested address ${external} is in use by Service default/gateway`)
    expect(await read('vip', '{..ingress[*].ip}')).toBe(fromOther)
    await cluster.net.ipIn(node, 'address', 'del', `${onNode}/32`, 'dev', 'eth0')
    await cluster.kubectl('delete', 'service', 'gateway', 'vip', 'greedy', 'twice')
  })

  it('admits a pool that takes over IPs of an existing pool, also in a dry run', async () => {
    const cluster = running()
    const part = configuration('IPAddressPool', 'part', { addresses: [`${next}/32`] })
    for (const words of [['--dry-run=server'], []])
      expect(await cluster.applyServerSide(part, ...words)).toContain('ipaddresspool.metallb.io/part')
    await cluster.kubectl('delete', 'ipaddresspool', 'part', ...system)
  })

  it('loses no request while a pool and its advertisement are deleted and recreated', async () => {
    const cluster = running()
    const objects = [
      configuration('IPAddressPool', pool, { addresses: ['10.89.0.224/29'], autoAssign: false }),
      configuration('L2Advertisement', pool, { ipAddressPools: [pool] }),
    ]
    const { answered, failures } = await requestsWhile(
      cluster.net,
      'client',
      `http://${first}/`,
      async () => {
        for (const object of objects) {
          const { kind } = object as { readonly kind: string }
          await cluster.kubectl('delete', kind, pool, ...system)
          await cluster.apply(object)
        }
      },
    )
    expect(failures).toEqual([])
    expect(answered).toBeGreaterThan(0)
    await has('first', first)
  })

  it('reassigns the IP of a terminating Service to a Service that requests it', async () => {
    const cluster = running()
    const finalizers = JSON.stringify({ metadata: { finalizers: ['example.com/gone'] } })
    await cluster.kubectl('patch', 'service', 'first', '--type=merge', '--patch', finalizers)
    await cluster.apply(request('successor', first))
    await warned('successor', 'in use by Service default/first')
    await cluster.kubectl('delete', 'service', 'first', '--wait=false')
    await has('successor', first)
    await has('first', '')
    const none = JSON.stringify({ metadata: { finalizers: null } })
    await cluster.kubectl('patch', 'service', 'first', '--type=merge', '--patch', none)
    await cluster.kubectl('delete', 'service', 'successor')
    await cluster.kubectl('delete', 'ipaddresspool,l2advertisement', pool, ...system)
  })
}
