import { setTimeout as pause } from 'node:timers/promises'
import { afterAll, beforeAll, expect, it } from 'vitest'
import { eventually } from '../../support/eventually.ts'
import { inDefault, inSystem, KubeLab } from '../../support/lab/kube-lab.ts'
import { endpoints, l2, pool, service } from '../../support/lab/manifests.ts'
import { describeLab } from '../../support/lab/needs.ts'
import { nodeWithPods } from '../../support/lab/pods.ts'

const nodes = ['node-a', 'node-b']
const vip = '10.77.0.100'

describeLab('alongside kube-vip', ['kubectl', 'arping'], () => {
  let lab: KubeLab
  const annotations = (name: string): Promise<string> =>
    lab.kubectl('get', 'service', name, '-o', 'jsonpath={.metadata.annotations}')

  beforeAll(async () => {
    lab = await KubeLab.build('beside', nodes, [
      ...nodes.map(nodeWithPods),
      ...[pool('lan', '10.77.0.100-10.77.0.120'), l2('all')].map(inSystem),
      inDefault(service('vip') + endpoints('vip', ...nodes)),
      inDefault(service('web') + endpoints('web', ...nodes)),
    ])
    // Imitate kube-vip: put the IP on one node's interface, where the kernel answers ARP, and in the status.
    await lab.speakers.net.ipIn('node-a', 'address', 'add', `${vip}/32`, 'dev', 'eth0')
    const status = JSON.stringify({ status: { loadBalancer: { ingress: [{ ip: vip }] } } })
    await lab.kubectl('patch', 'service', 'vip', '--subresource=status', '--type=merge', '--patch', status)
  })
  afterAll(() => lab?.[Symbol.asyncDispose]())

  it('leaves a Service of kube-vip untouched, records an Event, and serves other Services', async () => {
    lab.controller(0)
    for (const name of nodes) lab.speaker(name)
    const [first] = await lab.waitForAddresses('web')
    expect(first).toBe('10.77.0.101')
    await lab.answeredBy('10.77.0.101')
    for (let attempt = 0; attempt < 3; attempt++) {
      expect(await lab.answering(vip)).toEqual(['node-a'])
      await pause(300)
    }
    expect(await lab.addresses('vip')).toEqual([vip])
    expect(await annotations('vip')).not.toContain('ip-allocated-from-pool')
    await eventually('an Event that suggests --lb-class', async () => {
      const events = await lab.kubectl('get', 'events', '-o', 'jsonpath={.items[*].message}')
      return events.includes('--lb-class') || undefined
    })
  })
})
