import { fileURLToPath } from 'node:url'
import { afterAll, beforeAll, expect, it } from 'vitest'
import { KubernetesCluster } from '../../support/cluster/cluster.ts'
import { webServers, webService } from '../../support/cluster/objects.ts'
import { eventually } from '../../support/eventually.ts'
import { describeLab } from '../../support/lab/needs.ts'
import { openElbKinds, openElbObject } from '../../support/openelb-kinds.ts'

const overlay = fileURLToPath(new URL('../../../deploy/kustomize/overlays/openelb', import.meta.url))
const programs = ['kubernetes', 'containerd', '/usr/lib/cni/bridge', 'conntrack', 'curl']

describeLab('Carillon as a replacement for OpenELB', programs, () => {
  let cluster: KubernetesCluster
  beforeAll(async () => {
    cluster = await KubernetesCluster.start(['iptables', 'nftables'])
    await cluster.apply(webServers, ...openElbKinds)
  })
  afterAll(() => cluster?.[Symbol.asyncDispose]())

  const single = { ipFamilyPolicy: 'SingleStack' }
  const annotations = { 'lb.kubesphere.io/v1alpha1': 'openelb', 'eip.openelb.kubesphere.io/v1alpha2': 'lan' }
  const answered = (address: string): Promise<string> =>
    eventually(`an answer from ${address}`, async () => {
      const words = ['--silent', '--max-time', '1', `http://${address}/`]
      const { code, stdout } = await cluster.net.exec('client', 'curl', words)
      return code === 0 ? stdout : undefined
    })
  const used = async (): Promise<unknown> =>
    JSON.parse((await cluster.kubectl('get', 'eip', 'lan', '-o', 'jsonpath={.status.used}')) || '{}')

  it('an existing Service keeps its IP, and a new Service gets the first free IP of the Eip', async () => {
    const spec = { address: '10.89.0.200-10.89.0.209', protocol: 'layer2', interface: 'eth0' }
    await eventually('the OpenELB CRDs to be served', () =>
      cluster.apply(openElbObject('Eip', 'lan', spec)).catch(() => undefined),
    )
    await cluster.apply(webService('old', annotations, single))
    const status = JSON.stringify({ status: { loadBalancer: { ingress: [{ ip: '10.89.0.207' }] } } })
    const patch = ['--subresource=status', '--type=merge', '--patch', status]
    await cluster.kubectl('patch', 'service', 'old', ...patch)
    await cluster.kubectl('apply', '-k', overlay)
    expect(cluster.nodes).toContain(await answered('10.89.0.207'))
    await cluster.apply(webService('new', annotations, single))
    expect(cluster.nodes).toContain(await answered('10.89.0.200'))
    const all = { '10.89.0.200': 'default/new', '10.89.0.207': 'default/old' }
    await eventually(
      'the status of the Eip',
      async () => JSON.stringify(await used()) === JSON.stringify(all) || undefined,
    )
    expect(await cluster.kubectl('get', 'eips')).toMatch(/lan +10\.89\.0\.200-10\.89\.0\.209 +2 +10/)
  })
})
