import { join } from 'node:path'
import { setTimeout as pause } from 'node:timers/promises'
import { fileURLToPath } from 'node:url'
import { afterAll, beforeAll, beforeEach, expect, it } from 'vitest'
import { eventually } from '../../support/eventually.ts'
import { kubernetesPrograms } from '../../support/kubernetes-programs.ts'
import { buildDsrCluster, nodes, slices, vip4, vip6 } from '../../support/lab/dsr-cluster.ts'
import { FlowClient, isPod } from '../../support/lab/flows.ts'
import { inDefault, type KubeLab } from '../../support/lab/kube-lab.ts'
import { service } from '../../support/lab/manifests.ts'
import { describeLab } from '../../support/lab/needs.ts'

const server = fileURLToPath(new URL('../../support/programs/flow-server.mjs', import.meta.url))
const vips = { web: [vip4, vip6], plain: ['10.77.0.101', 'fd77::101'] }
const fallbackMs = 5000
const count = 24

describeLab('DSR, compared with a real kube-proxy', ['kubernetes', 'nft', 'iptables', 'conntrack'], () => {
  let lab: KubeLab
  let client: FlowClient

  const sh = (host: string, line: string) => lab.speakers.run(host, 'sh', '-ec', line)
  const sample = async (addresses: readonly string[]) =>
    await Promise.all(
      addresses.map(async to =>
        (await client.sample(count, { to, port: 443 }, { timeoutMs: 900 })).filter(isPod),
      ),
    )
  /** The number of answered connections to each Service, by IP family. */
  const served = async () => (await sample([...vips.web, ...vips.plain])).map(({ length }) => length)
  const all = [count, count, count, count]
  /** The number of Pods that see the client's own IP. */
  const directPods = async () =>
    new Set(
      (await sample(vips.web))
        .flat()
        .flatMap(reply => (['10.77.0.1', 'fd77::1'].includes(reply.client ?? '') ? reply.result : [])),
    ).size
  const untilDirect = () =>
    eventually('DSR to all Pods', directPods, pods => pods === 6, { withinMs: 40_000 })
  const faults = async () =>
    (await lab.speakers.status('node-a'))?.faults?.filter(({ code }) => code === 'dsrPath') ?? []

  async function expectFallback(cause: string, repair: () => Promise<unknown>) {
    await pause(fallbackMs)
    const [result, found] = [await served(), await faults()]
    await repair()
    expect(result).toEqual(all)
    expect(found[0]?.message).toContain(cause)
    await untilDirect()
    await eventually('the fault to end', faults, ({ length }) => length === 0)
    expect(await lab.kubectl('get', 'events', '-o', 'json')).toContain(cause)
  }

  beforeAll(async () => {
    lab = await buildDsrCluster('dsr-fallback')
    client = new FlowClient(lab.speakers.net, 'client')
    const spec = { ipFamilyPolicy: 'RequireDualStack', ports: [{ name: 'https', port: 443 }] }
    const endpoints = Object.keys(vips).map(name => slices(nodes, name).replaceAll('port: 443', 'port: 8443'))
    await lab.apply(inDefault(service('plain', { addresses: vips.plain, spec })), ...endpoints)
    lab.controller(0)
    for (const [i, node] of nodes.entries()) {
      await sh(node, 'ip route add default via 10.77.0.1; ip route add default via fd77::1')
      lab.speakers.launch(`pod-${node}`, [process.execPath, server, '8443', `10.244.${i}.5`, `fd44:${i}::5`])
      const flags = [
        `--kubeconfig=${lab.speakers.folder}/kubeconfig`,
        `--hostname-override=${node}`,
        '--conntrack-max-per-core=0',
        '--kube-api-content-type=application/json',
      ]
      lab.speakers.launch(node, [join(kubernetesPrograms(), 'kube-proxy'), ...flags], {
        name: `proxy ${node}`,
      })
      lab.speaker(node, '--direct-return', 'annotated')
    }
    await eventually('kube-proxy', served, now => String(now) === String(all), { withinMs: 90_000 })
    await untilDirect()
  })
  afterAll(() => lab?.[Symbol.asyncDispose]())

  // A SYN that reaches a node while kube-proxy is still writing its rules leaves an untranslated conntrack entry for two minutes.
  // A later connection from the same source port would match that entry, and get no reply.
  beforeEach(async () => {
    for (const node of nodes)
      for (const family of ['ipv4', 'ipv6'])
        await lab.speakers.net.exec(node, 'conntrack', [
          '-D',
          '-f',
          family,
          '-p',
          'tcp',
          '--state',
          'SYN_SENT',
        ])
  })

  it('admits the same clients for loadBalancerSourceRanges', async () => {
    for (const [loadBalancerSourceRanges, expected] of [
      [
        ['192.0.2.1/32', '::/0'],
        [0, count],
      ],
      [
        ['0.0.0.0/0', '2001:db8::1/128'],
        [count, 0],
      ],
      [['192.0.2.1/32'], [0, count]],
      [null, [count, count]],
    ]) {
      for (const name of Object.keys(vips))
        await lab.kubectl(
          'patch',
          'service',
          name,
          '--type=merge',
          '-p',
          JSON.stringify({ spec: { loadBalancerSourceRanges } }),
        )
      await expect.poll(async () => String(await served())).toBe(String([expected, expected]))
    }
  })

  it.each([[nodes], [['node-a']], [['node-b']]])(
    'serves all clients while the switch drops the tunnel packets of %j',
    async blocked => {
      const devices = blocked.map(node => `"${lab.speakers.port(node).port}"`)
      await sh(
        'switch',
        `nft 'table netdev lab { chain c { type filter hook ingress devices = { ${devices} } priority 0; udp dport 7948 drop; }; }'`,
      )
      await expectFallback('the DSR tunnel between', () => sh('switch', 'nft delete table netdev lab'))
    },
  )

  it('serves all clients with a FORWARD policy of DROP, and resumes once DNAT connections are accepted', async () => {
    const onAll = (line: string) => Promise.all(nodes.map(node => sh(node, line)))
    await onAll(`iptables -A FORWARD -s 10.244.0.0/16,10.77.0.8/29 -j ACCEPT; iptables -P FORWARD DROP
      ip6tables -A FORWARD -s fd44::/16,fd77::10/124 -j ACCEPT; ip6tables -P FORWARD DROP`)
    await expectFallback('drops DSR connections', () =>
      onAll('for v in "" 6; do ip$v"tables" -I FORWARD -m conntrack --ctstate DNAT -j ACCEPT; done'),
    )
  })

  const movePods = (ready: readonly string[]) =>
    lab.apply(...Object.keys(vips).map(name => slices(ready, name).replaceAll('port: 443', 'port: 8443')))

  it('leaves new connections to kube-proxy after two minutes without a speaker', async () => {
    // Like a router with graceful restart, the client keeps sending to a node.
    const entries = (command: string) =>
      sh('client', `for vip in ${Object.values(vips).flat().join(' ')}; do ip neighbour ${command}; done`)
    await entries(`replace $vip dev eth0 lladdr ${await lab.speakers.mac('node-a')} nud permanent`)
    await Promise.all(nodes.map(node => lab.end(node, 'SIGKILL')))
    await pause(100_000)
    expect(await directPods()).toBeGreaterThan(0)
    await pause(21_000)
    expect([await directPods(), await served()]).toEqual([0, all])
    await entries('del $vip dev eth0')
    for (const node of nodes) lab.speaker(node, '--direct-return', 'annotated')
    await untilDirect()
  })

  it('does so at once if speakers without DSR replace killed speakers', async () => {
    await Promise.all(nodes.map(node => lab.end(node, 'SIGKILL')))
    await movePods(['node-c'])
    for (const node of nodes) lab.speaker(node)
    for (const node of nodes)
      await lab.speakers.waitForStatus(node, 'all members', ({ members }) => members.length === nodes.length)
    await expect.poll(served).toEqual(all)
    expect(new Set((await sample([vip4])).flat().map(({ result }) => result))).toEqual(
      new Set(['10.244.2.5']),
    )
    expect(await directPods()).toBe(0)
  })
})
