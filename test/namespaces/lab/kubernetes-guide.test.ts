import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { elect } from '@carillon/core'
import { expect, it } from 'vitest'
import { snippets } from '../../repository/docs/support/snippets.ts'
import { clusterProgram } from '../../support/cluster-programs.ts'
import { eventually } from '../../support/eventually.ts'
import { inDefault, KubeLab } from '../../support/lab/kube-lab.ts'
import { endpoints, node } from '../../support/lab/manifests.ts'
import { describeLab } from '../../support/lab/needs.ts'
import { serveWeb } from '../../support/lab/web.ts'

const nodes = ['node-a', 'node-b'] as const
const vip = '10.77.0.240'
const owner =
  elect(
    vip,
    nodes.map(name => ({ node: name })),
  ) ?? ''
const plainKubectl = fileURLToPath(new URL('../../support/plain-kubectl.sh', import.meta.url))
/** The shell blocks of a section, with the lab's subnet. */
const blocks = (heading: string): readonly string[] =>
  snippets('docs/kubernetes/install.md', heading).map(text => text.replaceAll('192.168.1.', '10.77.0.'))

describeLab('the Kubernetes walk-through', ['kubectl', 'curl'], () => {
  it('creates a pool and a Service, reaches it with curl, and fails over', async () => {
    // The lab has no kubelet or kube-proxy. A web server on each node stands in for the Pods.
    const objects = [...nodes.map(name => node(name)), inDefault(endpoints('web', ...nodes))]
    await using lab = await KubeLab.build('guide', nodes, objects)
    const { net, folder } = lab.speakers
    lab.controller(0)
    for (const name of nodes) {
      const sysctl =
        'echo 1 > /proc/sys/net/ipv4/conf/all/arp_ignore; echo 2 > /proc/sys/net/ipv4/conf/all/arp_announce'
      await net.exec(name, 'sh', ['-ec', sysctl])
      // A local route, because the controller does not assign an IP that is on an interface of a node.
      await net.ipIn(name, 'route', 'add', 'local', vip, 'dev', 'lo')
      await serveWeb(net, name)
      lab.speaker(name)
    }
    const preamble = `export HOME=${folder} KUBECONFIG=${join(folder, 'kubeconfig')} KUBECTL=${clusterProgram('kubectl')}
kubectl() { ${plainKubectl} "$@"; }
curl() { command curl --silent --max-time 1 "$@" || true; }`
    const run = async (script: string): Promise<string> => {
      const { stdout, stderr, code } = await lab.speakers.client('sh', '-ec', `${preamble}\n${script}`)
      expect(code, stderr).toBe(0)
      return stdout.trim()
    }
    const [expose = '', request = ''] = blocks('Expose a Service')
    const [exclude = '', restore = ''] = blocks('Test a failover')
    const servedBy = (name: string): Promise<string> =>
      eventually(
        `${name} to answer`,
        () => run(request),
        response => response === name,
      )

    await run(blocks('Create a pool').join(''))
    await run(expose)
    expect(await lab.waitForAddresses('web')).toEqual([vip])
    // Before the speakers have met, each announces the IP and writes a status.
    for (const name of nodes)
      await lab.speakers.waitForStatus(name, 'both members', ({ members }) =>
        nodes.every(other => members.some(member => member.name === other && member.liveness === 'alive')),
      )
    const owners = "kubectl get -A servicel2statuses -o 'jsonpath={.items[*].status.node}'"
    await eventually(`the status to name ${owner}`, async () => (await run(owners)) === owner || undefined)
    await servedBy(owner)
    await run(exclude)
    await servedBy(nodes.find(name => name !== owner) ?? '')
    await run(`owner=${owner}\n${restore}`)
    await servedBy(owner)
  })
})
