import { afterAll, beforeAll, beforeEach, expect, it } from 'vitest'
import { kustomized } from '../../support/api-server/kustomize.ts'
import { noClusterPrograms } from '../../support/cluster-programs.ts'
import { eventually } from '../../support/eventually.ts'
import { ConfinedCluster, template } from '../../support/lab/confined-cluster.ts'
import { inDefault, inSystem } from '../../support/lab/kube-lab.ts'
import { endpoints, l2, pool, service } from '../../support/lab/manifests.ts'
import { describeLab } from '../../support/lab/needs.ts'
import { seccompProfile } from '../../support/lab/seccomp.ts'

const namespace = 'metallb-system'

describeLab('IPv6-only cluster', ['runc', seccompProfile, 'ndisc6'], () => {
  let cluster: ConfinedCluster

  /** Waits until exactly one node answers for an address, and returns its MAC address. */
  const answering = (address: string, other = ''): Promise<string> =>
    eventually(`exactly one node to answer for ${address}`, async () => {
      const all = await cluster.lab.ndisc(address)
      return all.length === 1 && all[0] !== other ? all[0] : undefined
    })

  beforeAll(async () => {
    if (noClusterPrograms !== undefined) return
    const objects = kustomized('base')
    const speaker = template(objects, 'DaemonSet', 'carillon-speaker')
    const pods = ['a', 'b'].map((name, i) => ({
      name: `speaker-${name}`,
      namespace,
      node: `node-${name}`,
      address: `fd77::1${i + 1}`,
      template: speaker,
    }))
    cluster = await ConfinedCluster.build('ipv6', {
      api: 'fd77::1',
      serviceCidrs: ['fd00:96::/112'],
      onlyIpv6: true,
      objects,
      controller: {
        name: 'controller',
        namespace,
        node: 'node-c',
        address: 'fd77::13',
        template: template(objects, 'Deployment', 'carillon-controller'),
      },
      speakers: pods,
    })
    await cluster.kubectl(
      ['apply', '--validate=false'],
      [
        inSystem(pool('lan', 'fd77::100-fd77::120')),
        inSystem(l2('all')),
        inDefault(service('web')),
        inDefault(endpoints('web', 'node-a', 'node-b')),
      ].join(''),
    )
  })
  beforeEach(context => context.skip(noClusterPrograms !== undefined, noClusterPrograms))
  afterAll(async () => {
    await cluster?.[Symbol.asyncDispose]()
  })

  it('gossips over IPv6', async () => {
    const members = await eventually('both nodes to be members', async () => {
      const { stdout } = await cluster.container('speaker-a').exec('carillon', 'members')
      return (stdout.match(/ alive$/gm) ?? []).length === 2 ? stdout : undefined
    })
    expect(members).toMatch(/^node-a +\[fd77::11\]:7946 /m)
    expect(members).toMatch(/^node-b +\[fd77::12\]:7946 /m)
  })

  it('assigns a Service IP, announces it from one node, and hands it over when that speaker stops', async () => {
    const macs = await Promise.all(['node-a', 'node-b'].map(name => cluster.lab.mac(name)))
    const first = await answering('fd77::100')
    const names = ['speaker-a', 'speaker-b'] as const
    await cluster.container(names[macs.indexOf(first)] ?? '').terminate()
    const second = await answering('fd77::100', first)
    expect([first, second].toSorted()).toEqual(macs.toSorted())
  })

  it('rejects an invalid pool through admission webhooks over IPv6', async () => {
    await expect(
      cluster.kubectl(['apply', '--validate=false'], inSystem(pool('wrong', 'fd77::130-fd77::110'))),
    ).rejects.toThrow('admission webhook')
  })
})
