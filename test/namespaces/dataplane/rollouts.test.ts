import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { stdout } from 'node:process'
import { setTimeout as pause } from 'node:timers/promises'
import { fileURLToPath } from 'node:url'
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest'
import { eventually } from '../../support/eventually.ts'
import { kubernetesPrograms } from '../../support/kubernetes-programs.ts'
import { FlowClient, isPod } from '../../support/lab/flows.ts'
import { KubeLab, system } from '../../support/lab/kube-lab.ts'
import { describeLab } from '../../support/lab/needs.ts'
import { addPods, nodeWithPods } from '../../support/lab/pods.ts'

const server = fileURLToPath(new URL('../../support/programs/flow-server.mjs', import.meta.url))
const nodes = ['node-a', 'node-b', 'node-c']
/** The Deployment has one Pod on the preferred owner, and one on node-b. */
const podNodes = nodes.slice(0, 2)
const vips = {
  cluster: '10.77.0.100',
  'cluster-dsr': '10.77.0.101',
  local: '10.77.0.102',
  'local-dsr': '10.77.0.103',
}
const generations = 14
const podAddress = (node: string, generation: number): string =>
  `10.244.${nodes.indexOf(node)}.${10 + generation}`

/** A terminating Pod serves for this long. That covers `delayMs`, and kube-proxy's sync once a second. */
const graceMs = 3000
const delayMs = 700

const manifest = (object: object): string => `---\n${JSON.stringify(object)}\n`
const metallb = (kind: string, name: string, spec: object): string =>
  manifest({ apiVersion: 'metallb.io/v1beta1', kind, metadata: { namespace: system, name }, spec })

function service(name: string, address: string, spec: object = {}): string {
  const annotations = {
    'metallb.io/loadBalancerIPs': address,
    'metallb.io/allow-shared-ip': 'all',
    'carillon.io/direct-return': String(name.endsWith('dsr')),
  }
  const externalTrafficPolicy = name.startsWith('local') ? 'Local' : 'Cluster'
  return manifest({
    apiVersion: 'v1',
    kind: 'Service',
    metadata: { namespace: 'default', name, annotations },
    spec: { type: 'LoadBalancer', externalTrafficPolicy, ports: [{ port: 80, targetPort: 8080 }], ...spec },
  })
}

function slice(
  name: string,
  ready: number,
  terminating?: number,
  ports = [{ port: 8080, protocol: 'TCP', name: '' }],
): string {
  const podsOf = (generation: number, conditions: object) =>
    podNodes.map(nodeName => ({ addresses: [podAddress(nodeName, generation)], nodeName, conditions }))
  return manifest({
    apiVersion: 'discovery.k8s.io/v1',
    kind: 'EndpointSlice',
    metadata: { namespace: 'default', name, labels: { 'kubernetes.io/service-name': name } },
    addressType: 'IPv4',
    ports,
    endpoints: [
      ...podsOf(ready, { ready: true, serving: true }),
      ...(terminating === undefined
        ? []
        : podsOf(terminating, { ready: false, serving: true, terminating: true })),
    ],
  })
}

describeLab('a cluster with a real kube-proxy', ['kubernetes', 'nft', 'iptables', 'conntrack'], () => {
  let lab: KubeLab
  let client: FlowClient
  let apiPort: string
  let generation = 0

  const sh = (host: string, line: string) => lab.speakers.run(host, 'sh', '-ec', line)
  const startSpeaker = (node: string) => lab.speaker(node, '--direct-return', 'annotated')
  const slices = (ready: number, terminating?: number) =>
    Object.keys(vips).map(name => slice(name, ready, terminating))
  const owners = () =>
    Promise.all(
      Object.keys(vips).map(name =>
        lab.speakers.status('node-c').then(status => status?.services.find(one => one.name === name)?.owner),
      ),
    )

  function startProxy(node: string): void {
    const flags = [
      `--kubeconfig=${lab.speakers.folder}/kubeconfig`,
      `--hostname-override=${node}`,
      '--conntrack-max-per-core=0',
      '--kube-api-content-type=application/json',
    ]
    lab.speakers.launch(node, [join(kubernetesPrograms(), 'kube-proxy'), ...flags], { name: `proxy ${node}` })
  }

  async function allServe(): Promise<boolean> {
    const samples = Object.values(vips).map(to => client.sample(12, { to, port: 80 }, { timeoutMs: 900 }))
    return (await Promise.all(samples)).flat().every(isPod)
  }

  /** Waits until node-a owns all VIPs, and DSR uses both Pods. */
  async function settle(): Promise<void> {
    const state = async () => {
      const replies = await client.sample(24, { to: vips['cluster-dsr'], port: 80 }, { timeoutMs: 900 })
      const direct = new Set(
        replies.filter(reply => reply.client === '10.77.0.1').map(({ result }) => result),
      )
      return [...new Set(await owners()), direct.size, await allServe()].join()
    }
    await eventually('the cluster to settle', state, now => now === 'node-a,2,true', { withinMs: 120_000 })
    // An unanswered SYN leaves a conntrack entry for two minutes, whose stale NAT captures a new connection from the same port.
    // conntrack fails if it has deleted nothing.
    for (const node of nodes) await sh(node, 'conntrack --delete --proto tcp --state SYN_SENT || true')
  }

  /** Opens 20 connections a second to each Service, and counts those that fail. A retransmitted SYN is no failure. */
  async function failuresDuring(work: () => Promise<void>): Promise<Record<string, number>> {
    const failures = Object.fromEntries(Object.keys(vips).map(name => [name, 0]))
    const requests: Promise<unknown>[] = []
    const request = async (name: string, to: string) => {
      const [reply] = await client.sample(1, { to, port: 80 }, { timeoutMs: 4000 })
      if (reply && isPod(reply)) return

      failures[name] = (failures[name] ?? 0) + 1
      if (name.endsWith('dsr'))
        stdout.write(`${new Date().toISOString()} ${name}: ${JSON.stringify(reply)}\n`)
    }
    const timer = setInterval(
      () => requests.push(...Object.entries(vips).map(([name, to]) => request(name, to))),
      50,
    )
    await work().finally(() => clearInterval(timer))
    await Promise.all(requests)
    return failures
  }

  /** Each fault returns the function that ends it. */
  type Fault = (node: string) => Promise<() => Promise<unknown> | unknown>
  const paused = (name: string) => {
    lab.speakers.signal(name, 'SIGSTOP')
    return () => lab.speakers.signal(name, 'SIGCONT')
  }
  async function filtered(node: string, request: string) {
    await sh(
      node,
      `nft 'table ip api {
        chain in { type filter hook input priority 0; tcp sport ${apiPort} tcp flags & rst == 0 drop; }
        chain out { type filter hook output priority 0; tcp dport ${apiPort} ${request}; }
      }'`,
    )
    return () => sh(node, 'nft delete table ip api')
  }
  const delays: Readonly<Record<string, Fault>> = {
    speaker: async node => paused(node),
    'kube-proxy': async node => paused(`proxy ${node}`),
    'API connection': node => filtered(node, 'accept'),
  }
  const stops: Readonly<Record<string, Fault>> = {
    async speaker(node) {
      await lab.end(node, 'SIGKILL')
      return () => startSpeaker(node)
    },
    async 'kube-proxy'(node) {
      await lab.speakers.stop(`proxy ${node}`, 'SIGKILL')
      return () => startProxy(node)
    },
    'API connection': node => filtered(node, 'reject with tcp reset'),
  }

  /** Replaces both Pods. `change` applies each step to the EndpointSlices. */
  async function rollOut(change: (manifests: readonly string[]) => Promise<void>): Promise<void> {
    const old = generation++
    await change(slices(generation, old))
    await pause(graceMs)
    await change(slices(generation))
    for (const node of podNodes)
      await sh(`pod-${node}`, `nft add element ip ended pods '{ ${podAddress(node, old)} }'`)
    await pause(1500)
  }

  function expectNoWorseWithDsr(title: string, failures: Record<string, number>): void {
    stdout.write(`${title}: ${JSON.stringify(failures)}\n`)
    for (const policy of ['cluster', 'local']) {
      const reference = failures[policy] ?? 0
      // Where both lose connections, hashing decides how many reach the deleted Pod.
      expect(failures[`${policy}-dsr`], policy).toBeLessThanOrEqual(reference * 1.5)
    }
  }

  beforeAll(async () => {
    const preference = { weight: 100, preference: { matchLabels: { 'kubernetes.io/hostname': 'node-a' } } }
    const objects = [
      ...nodes.map(nodeWithPods),
      metallb('IPAddressPool', 'lan', { addresses: ['10.77.0.100-10.77.0.120', '198.51.100.10/32'] }),
      metallb('L2Advertisement', 'all', { preferredNodeSelectors: [preference] }),
      ...Object.entries(vips).map(([name, address]) => service(name, address)),
      ...slices(generation),
    ]
    lab = await KubeLab.build('rollouts', nodes, objects, { gossip: 'fast' })
    await addPods(lab, nodes)
    client = new FlowClient(lab.speakers.net, 'client')
    apiPort =
      /10\.77\.0\.1:(\d+)/.exec(readFileSync(join(lab.speakers.folder, 'kubeconfig'), 'utf8'))?.[1] ?? ''
    lab.controller(0)

    for (const node of podNodes) {
      const addresses = Array.from({ length: generations }, (_, i) => podAddress(node, i))
      await sh(`pod-${node}`, addresses.map(address => `ip address add ${address}/24 dev eth0`).join(';'))
      const input = 'type filter hook input priority 0; ip daddr @pods drop'
      await sh(
        `pod-${node}`,
        `nft 'table ip ended { set pods { type ipv4_addr; }; chain in { ${input}; }; }'`,
      )
      lab.speakers.launch(`pod-${node}`, [process.execPath, server, '8080', ...addresses])
    }
    for (const node of nodes) {
      await sh(node, 'ip route add default via 10.77.0.1')
      startProxy(node)
      startSpeaker(node)
    }
  })
  afterAll(() => lab?.[Symbol.asyncDispose]())

  const rows = Object.keys(delays).flatMap(part => podNodes.map(node => [part, node] as const))
  const timeout = 240_000

  it.each(rows)(
    'a rollout with a delayed %s on %s loses no more with DSR',
    { timeout },
    async (part, node) => {
      await settle()
      const change = async (manifests: readonly string[]) => {
        const end = await (delays[part] as Fault)(node)
        await Promise.all([lab.apply(...manifests), pause(delayMs)]).finally(end)
      }
      expectNoWorseWithDsr(`delayed ${part} on ${node}`, await failuresDuring(() => rollOut(change)))
    },
  )

  it.each(rows)(
    'a rollout with a stopped %s on %s loses no more with DSR, and recovers',
    { timeout },
    async (part, node) => {
      await settle()
      const end = await (stops[part] as Fault)(node)
      onTestFinished(async () => void (await end()))
      const failures = await failuresDuring(() => rollOut(manifests => lab.apply(...manifests)))
      expectNoWorseWithDsr(`stopped ${part} on ${node}`, failures)
      await eventually('all Services to serve during the fault', allServe, Boolean, { withinMs: 60_000 })
    },
  )

  it('a node whose Node is not Ready yields, and the commands name the cause', { timeout }, async () => {
    await settle()
    await lab.ready('node-a', 'Unknown')
    onTestFinished(() => lab.ready('node-a', 'True'))
    await eventually('the VIPs to move', owners, now => !now.includes('node-a'), { withinMs: 40_000 })
    for (const command of [
      ['status'],
      ['explain', 'default/cluster'],
      ['doctor', ...lab.doctorFlags('node-a')],
    ])
      expect((await lab.speakers.carillon('node-a', ...command)).stdout).toContain('its Node is not Ready')
  })

  it('a node without the API server is not elected for a Service that it has never seen', {
    timeout,
  }, async () => {
    await settle()
    const end = await (stops['API connection'] as Fault)('node-a')
    onTestFinished(async () => void (await end()))
    await lab.apply(service('later', '10.77.0.115'), slice('later', generation))
    await eventually(
      'the new Service to be served',
      async () => (await lab.speakers.carillon('node-b', 'status')).stdout,
      status => /default\/later .* node-[bc] .* (serving|no standby)/.test(status),
      { withinMs: 45_000 },
    )
  })

  it('an outage of the API server moves nothing, and the commands mention it', { timeout }, async () => {
    await settle()
    const moves = () => nodes.map(node => lab.log(node).split('address owners changed').length)
    const before = moves()
    await lab.apiDown()
    onTestFinished(() => lab.apiUp())
    await pause(20_000)
    for (const command of [
      ['status'],
      ['explain', 'default/cluster'],
      ['doctor', ...lab.doctorFlags('node-a')],
    ])
      expect((await lab.speakers.carillon('node-a', ...command)).stdout).toContain(
        'unable to watch the API server',
      )
    await lab.apiUp()
    await pause(20_000)
    expect(moves()).toEqual(before)
  })

  it('names the first mistakes within ten seconds, in the status and as events', { timeout }, async () => {
    await settle()
    await sh('client', 'ip address add 10.77.0.111/24 dev eth0')
    await lab.apply(
      service('elsewhere', '198.51.100.10'),
      slice('elsewhere', generation),
      service('taken', '10.77.0.111'),
      slice('taken', generation),
      service('misnamed', '10.77.0.112', { ports: [{ port: 80, targetPort: 'htpp' }] }),
      slice('misnamed', generation, undefined, []),
      service('empty', vips.cluster, { ports: [{ port: 81 }] }),
    )
    await pause(10_000)

    const { items } = JSON.parse(await lab.kubectl('get', 'events', '-o', 'json'))
    const events = items.map(
      ({ involvedObject, reason }: { involvedObject: { name: string }; reason: string }) =>
        `${involvedObject.name} ${reason}`,
    )
    expect(events).toEqual(
      expect.arrayContaining([
        'elsewhere outsideSubnets',
        'taken addressConflict',
        'misnamed unknownTargetPort',
        'empty noEndpoints',
      ]),
    )
    const status = (await lab.speakers.carillon('node-b', 'status')).stdout
    expect(status).toContain('hint: default/elsewhere: no node is in the subnet')
    expect(status).toContain('10.77.0.111 is degraded')
    expect(status).toContain('default/misnamed is down: port 80 has the targetPort "htpp"')
    expect(status).toContain('default/empty is down: the Service has no ready endpoint')
    expect(status).toMatch(/default\/cluster .* serving/)
  })
})
