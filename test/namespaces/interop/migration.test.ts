import { readFileSync } from 'node:fs'
import { afterAll, beforeAll, beforeEach, expect, it } from 'vitest'
import { parse } from 'yaml'
import { noClusterPrograms } from '../../support/cluster-programs.ts'
import { eventually } from '../../support/eventually.ts'
import { inDefault, inSystem } from '../../support/lab/kube-lab.ts'
import { endpoints, l2, node, pool, service } from '../../support/lab/manifests.ts'
import { describeLab } from '../../support/lab/needs.ts'
import { commandBlocks } from '../../support/peers/command-page.ts'
import { memberlistSource } from '../../support/peers/memberlist-peer.ts'
import { memberlistSecret } from '../../support/peers/metallb-manifests.ts'
import { MigratingCluster } from '../../support/peers/migrating-cluster.ts'

const text = readFileSync(new URL('../../../docs/migrating/from-metallb.md', import.meta.url), 'utf8')
/** The shell variables that the guide sets first, for a MetalLB installed from its manifests. */
const names = new Map(
  [...(/^speaker=.*$/m.exec(text)?.[0] ?? '').matchAll(/(\w+)=(\S+)/g)].map(([, name, value]) => [
    name,
    value,
  ]),
)
const page = text.replaceAll(/\$(speaker|controller|overlay)\b/g, (_, name) => names.get(name) ?? name)
const nodes = ['node-a', 'node-b', 'node-c'] as const
const addresses = Array.from({ length: 12 }, (_, i) => `10.77.0.${100 + i}`)

const peer = `---
apiVersion: metallb.io/v1beta2
kind: BGPPeer
metadata: { name: tor }
spec: { myASN: 65010, peerASN: 65020, peerAddress: 10.77.0.21, nodeSelectors: [{ matchLabels: { rack: none } }] }
`

/** A Service whose IP was assigned by MetalLB's controller. */
const assignedService = (address: string, i: number): string =>
  inDefault(service(`web-${i}`, { addresses: [address] })) +
  `status: { loadBalancer: { ingress: [{ ip: ${address} }] } }\n` +
  inDefault(endpoints(`web-${i}`, ...nodes))

const needs = ['go', memberlistSource, 'kubectl', 'arping']
describeLab('guide for migrating from MetalLB', needs, () => {
  const blocks = commandBlocks(page)
  const [, rewrite, keepSecret, copyKey, firstNode, members, oneBack, takeOver, handBack, stay, ...others] =
    blocks
  let cluster: MigratingCluster

  const on = (name: string, commands: readonly string[] = []): readonly string[] =>
    commands.map(command => command.replaceAll('node-a', name))
  /** The guide's check after each migrated node: all members are alive and agree on the owners. */
  const verifyMigrated = async (name: string): Promise<void> => {
    const [listMembers = ''] = members ?? []
    const command = listMembers.replace('POD', `carillon-speaker-${name}`)
    const listsAll = (output: string): boolean => {
      const alive = output.split('\n').filter(row => row.endsWith(' alive'))
      const names = alive.map(row => row.split(' ')[0])
      return names.sort().join() === nodes.join()
    }
    // The command can time out on an overloaded machine. If it never succeeds, the test reports its last error.
    await eventually(`${name} to list all members`, () => cluster.run(command).catch(String), listsAll)
    await cluster.waitForOwners()
  }
  const addressesNow = async (): Promise<readonly string[]> => {
    const path = "jsonpath='{.items[*].status.loadBalancer.ingress[*].ip}'"
    return (await cluster.run(`kubectl get services -o ${path}`)).split(' ').sort()
  }

  beforeAll(async () => {
    if (noClusterPrograms !== undefined) return
    const objects = [
      ...nodes.map(name => node(name).replace('labels: {', 'labels: {"kubernetes.io/os":"linux",')),
      inSystem(pool('lan', '10.77.0.100-10.77.0.120')),
      inSystem(l2('all')),
      inSystem(peer),
      ...addresses.map(assignedService),
    ]
    cluster = await MigratingCluster.build(nodes, objects, addresses)
    await cluster.run('kubectl apply -f metallb-native.yaml')
    const uid = await cluster.run(
      "kubectl -n metallb-system get deployment controller -o jsonpath='{.metadata.uid}'",
    )
    await cluster.lab.apply(memberlistSecret(uid))
    await cluster.reconcile()
    await cluster.waitForOwners()
  })
  beforeEach(context => context.skip(noClusterPrograms !== undefined, noClusterPrograms))
  afterAll(async () => {
    await cluster?.[Symbol.asyncDispose]()
  })

  it('contains exactly the command blocks that these tests run', () => {
    expect(blocks.map(block => block.length)).toEqual([2, 1, 1, 2, 4, 1, 1, 4, 6, 2])
    expect(others).toEqual([])
  })

  it('rewrites the BGPPeers and detaches the memberlist Secret from its owner', async () => {
    const [output] = await cluster.all(...(rewrite ?? []))
    expect(output).toContain('bgppeer.metallb.io/tor replaced')
    await cluster.all(...(keepSecret ?? []))
    const owners = "jsonpath='{.metadata.ownerReferences}'"
    expect(await cluster.run(`kubectl -n metallb-system get secret memberlist -o ${owners}`)).toBe('')
  })

  it('selects the speakers of a Helm release and copies its gossip key', async () => {
    const secret = 'kubectl -n metallb-system get secret'
    const key = await cluster.run(`${secret} memberlist -o 'jsonpath={.data.secretkey}'`)
    const [read = '', create = ''] = copyKey ?? []
    const copied = create.replace('generic memberlist', 'generic copy')
    await cluster.run(`${read.replace('metallb-memberlist', 'memberlist')}\n${copied}`)
    expect(await cluster.run(`${secret} copy -o 'jsonpath={.data.secretkey}'`)).toBe(key)
    const rendered = await cluster.run('kubectl kustomize deploy/kustomize/overlays/existing-metallb-helm')
    const labels = 'app.kubernetes.io/name=metallb,app.kubernetes.io/component=speaker'
    expect(rendered).toContain(`value: ${labels}`)
    const daemonSet = rendered.split('---\n').find(document => document.includes('kind: DaemonSet')) ?? ''
    const { spec } = parse(daemonSet) as {
      readonly spec: { readonly template: { readonly metadata: object } }
    }
    expect(spec.template.metadata).toMatchObject({
      labels: Object.fromEntries(labels.split(',').map(label => label.split('='))),
    })
  })

  it('migrates one node and rolls it back', async () => {
    const printed = await cluster.all(...(firstNode ?? []))
    expect(cluster.placement).toEqual({ theirs: ['node-b', 'node-c'], ours: ['node-a'] })
    const pods = (printed.at(-1) ?? '').trimEnd().split('\n')
    expect(pods.map(row => row.split(/ +/)[0])).toEqual([
      'carillon-speaker-node-a',
      'speaker-node-b',
      'speaker-node-c',
    ])
    await verifyMigrated('node-a')
    await cluster.all(...(oneBack ?? []))
    expect(cluster.placement).toEqual({ theirs: nodes, ours: [] })
    await cluster.waitForOwners()
  })

  it('migrates all nodes and then the controller, and every Service keeps its IP', async () => {
    for (const name of nodes) {
      await cluster.all(...on(name, firstNode?.slice(2)))
      await verifyMigrated(name)
    }
    expect(cluster.placement).toEqual({ theirs: [], ours: nodes })
    await cluster.all(...(takeOver ?? []))
    await cluster.lab.leader()
    await cluster.lab.apply(inDefault(service('next') + endpoints('next', ...nodes)))
    expect(await cluster.lab.waitForAddresses('next')).toEqual(['10.77.0.112'])
    expect(await addressesNow()).toEqual([...addresses, '10.77.0.112'].sort())
    await cluster.lab.answeredBy('10.77.0.112')
    await cluster.lab.kubectl('delete', 'service', 'next')
    await cluster.waitForOwners()
  })

  it('rolls back, starting with the controller', async () => {
    await cluster.all(...(handBack ?? []))
    expect(cluster.placement).toEqual({ theirs: [], ours: nodes })
    expect(cluster.lab.runs('controller-0')).toBe(false)
    const replicas = "jsonpath='{.spec.replicas}'"
    expect(await cluster.run(`kubectl -n metallb-system get deployment controller -o ${replicas}`)).toBe('1')
    for (const name of nodes) {
      await cluster.all(...on(name, oneBack))
      await cluster.waitForOwners()
    }
    expect(cluster.placement).toEqual({ theirs: nodes, ours: [] })
    expect(await addressesNow()).toEqual(addresses)
  })

  it('completes a second migration with the same gossip key', async () => {
    const secret = await cluster.lab.mountSecret('memberlist')
    for (const name of nodes) await cluster.all(...on(name, firstNode?.slice(2, 3)))
    await cluster.all(...(takeOver ?? []), ...(stay ?? []))
    expect(cluster.placement).toEqual({ theirs: [], ours: nodes })
    expect(await cluster.lab.mountSecret('memberlist')).toBe(secret)
    expect(await addressesNow()).toEqual(addresses)
    await cluster.waitForOwners()
  })
})
