import type { SpawnOptions } from 'node:child_process'
import { once } from 'node:events'
import { fileURLToPath } from 'node:url'
import { eventually } from '../../support/eventually.ts'
import { FlowClient } from './flows.ts'
import { setUp } from './lab.ts'
import { l2, node, pool, service } from './manifests.ts'
import { SpeakerLab } from './speaker-lab.ts'

/** Two Services of the same Pods. Only `direct` uses DSR; `plain` is forwarded with DNAT and masquerading, as by kube-proxy. */
export const vips = {
  direct: { 4: '10.77.0.200', 6: 'fd77::200' },
  plain: { 4: '10.77.0.201', 6: 'fd77::201' },
} as const

export type ServiceName = keyof typeof vips

export const port = 443
/** A node drops for 10 s. Linux retransmits after about 13 and 26 s, so a late first drop needs the second. */
export const resetWithinMs = 30_000
export const clientAddresses = { 4: '10.88.0.2', 6: 'fd88::2' } as const

/** A Pod: the number of its node, from 1, and its number on that node, 1 or 2. For example `3.1`. */
export type Pod = `${number}.${number}`

export const podAddress = (pod: Pod, family: 4 | 6 = 4): string =>
  family === 4 ? `10.244.${pod.replace('.', '.1')}` : `fd44:${pod.replace('.', '::1')}`

export const nodeName = (index: number): string => `n${String(index).padStart(2, '0')}`

const speakerFlags = ['--accept', 'forward', '--check-ports', 'off']
const serviceNames = Object.keys(vips) as readonly ServiceName[]
const families = [4, 6] as const

const slice = (
  of: ServiceName,
  family: 4 | 6,
  ready: readonly Pod[],
  unready: readonly Pod[],
  terminating: readonly Pod[],
): string =>
  `---\n${JSON.stringify({
    apiVersion: 'discovery.k8s.io/v1',
    kind: 'EndpointSlice',
    metadata: { name: `${of}-${family}`, labels: { 'kubernetes.io/service-name': of } },
    addressType: `IPv${family}`,
    ports: ['TCP', 'UDP'].map(protocol => ({ name: protocol.toLowerCase(), protocol, port: 8443 })),
    endpoints: [...ready, ...unready, ...terminating].map(pod => ({
      addresses: [podAddress(pod, family)],
      nodeName: nodeName(Number.parseInt(pod, 10)),
      conditions: { ready: ready.includes(pod), serving: !unready.includes(pod) },
    })),
  })}\n`

/**
 * Hosts with `carillon run --accept forward` and two Pods each, and a client behind a router:
 *
 *     far (client) -- client (router) -- switch -- n01 -- pods-n01, n02 -- pods-n02, ...
 *
 * `n01` holds all VIPs while it is up, and then `n02`.
 */
export class DsrLab implements AsyncDisposable {
  readonly speakers: SpeakerLab
  readonly client: FlowClient

  private constructor(speakers: SpeakerLab) {
    this.speakers = speakers
    this.client = new FlowClient(speakers.net, 'far')
  }

  static async build(name: string, count: number, gossip: 'lan' | 'fast' = 'fast'): Promise<DsrLab> {
    const nodes = Array.from({ length: count }, (_, i) => nodeName(i + 1))
    const preferredNodeSelectors = nodes.slice(0, 2).map((hostname, i) => ({
      weight: 100 - 50 * i,
      preference: { matchLabels: { 'kubernetes.io/hostname': hostname } },
    }))
    const manifests = [
      pool('lan', '10.77.0.200-10.77.0.209', 'fd77::200-fd77::209'),
      l2('all', { preferredNodeSelectors }),
      ...nodes.map(one => node(one)),
    ].join('')
    const speakers = await SpeakerLab.build(name, { nodes, manifests, gossip })
    await setUp(speakers, addClient)
    return setUp(new DsrLab(speakers), async lab => {
      await Promise.all(nodes.map((_, i) => addPods(speakers, i + 1)))
      await lab.setServices()
      await lab.writePods([])
      await speakers.start(nodes, speakerFlags)
    })
  }

  /** Runs a shell command in a host, and resolves to its output. Throws if it fails. */
  sh(host: string, line: string): Promise<string> {
    return this.speakers.run(host, 'sh', '-ec', line)
  }

  /** @param direct the Service with the annotation */
  setServices({ direct = 'direct', spec = {} }: { direct?: ServiceName; spec?: object } = {}): Promise<void> {
    const ports = ['TCP', 'UDP'].map(protocol => ({ name: protocol.toLowerCase(), protocol, port }))
    const services = serviceNames.map(name =>
      service(name, {
        addresses: Object.values(vips[name]),
        annotations: { 'carillon.io/direct-return': String(name === direct) },
        spec: { ipFamilyPolicy: 'RequireDualStack', ports, ...spec },
      }),
    )
    return this.speakers.edit(services.join(''), 'services.yaml')
  }

  writePods(
    ready: readonly Pod[],
    unready: readonly Pod[] = [],
    terminating: readonly Pod[] = [],
  ): Promise<void> {
    const slices = serviceNames.flatMap(of =>
      families.map(family => slice(of, family, ready, unready, terminating)),
    )
    return this.speakers.edit(slices.join(''), 'slices.yaml')
  }

  /** Changes the endpoints, and waits until new connections to both Services reach exactly the ready Pods. */
  async setPods(ready: readonly Pod[], unready: readonly Pod[] = []): Promise<void> {
    await this.writePods(ready, unready)
    for (const name of serviceNames) await this.served(name, ready, name === 'direct')
  }

  /** Waits until new connections to a Service reach exactly these Pods, with or without the client's source IP. */
  async served(name: ServiceName, pods: readonly Pod[], isDirect: boolean): Promise<void> {
    for (const family of families)
      await eventually(
        `new connections to ${vips[name][family]} to reach the Pods ${pods}`,
        async () => {
          const options = { to: vips[name][family], port }
          const replies = await this.client.sample(12 * pods.length, options, { timeoutMs: 1000 })
          const isPreserved = replies.every(({ client }) => client === clientAddresses[family])
          return { reached: [...new Set(replies.map(({ result }) => result))].sort(), isPreserved }
        },
        ({ reached, isPreserved }) =>
          String(reached) === String(pods.map(pod => podAddress(pod, family)).sort()) &&
          isPreserved === isDirect,
      )
  }

  /** Like `setPods`, but also forgets all connections, and waits until no bucket has a detour from earlier changes. */
  async resetPods(ready: readonly Pod[]): Promise<void> {
    await this.setPods(ready)
    for (const host of this.speakers.nodes) await this.sh(host, 'conntrack -F')
    for (const host of this.speakers.nodes)
      await eventually(
        `the detours on ${host} to end`,
        () => this.sh(host, 'nft list map netdev carillon-direct first-hop'),
        printed => !printed.includes('elements'),
      )
  }

  /** Waits until the DNAT rules of these nodes have exactly these Pods. */
  async allKnow(ready: readonly Pod[], hosts: readonly string[]): Promise<void> {
    const wanted = String(ready.map(pod => podAddress(pod)).sort())
    for (const host of hosts)
      await eventually(
        `${host} to know the Pods ${ready}`,
        () => this.sh(host, 'nft list chain inet carillon to4-0'),
        rules => String(rules.match(/10\.244\.\d+\.\d+/g)?.sort()) === wanted,
      )
  }

  /** Starts the speaker of a node again. */
  start(host: string, options: SpawnOptions = {}): Promise<void> {
    const join = ['10.77.0.11', '10.77.0.12', '10.77.0.13'].flatMap(address => ['--gossip-join', address])
    return this.speakers.start([host], [...speakerFlags, ...join], options)
  }

  /** Counts, at the switch, the packets from the router to the IPv4 VIP of `direct`, and those in the tunnels that lead to Pods. */
  async countPackets(
    during: () => Promise<unknown>,
  ): Promise<{ readonly sent: number; readonly tunnelled: number }> {
    const devices = ['client', ...this.speakers.nodes].map(host => `"${this.speakers.port(host).port}"`)
    // The destination of the inner IPv4 packet, after the UDP, VXLAN and Ethernet headers, unless it is an ICMP probe.
    const isInner = '@th,368,32 0x0a4d00c8 @th,312,8 != 1'
    await this.sh(
      'switch',
      `nft 'table netdev wire { chain wire { type filter hook ingress devices = { ${devices} } priority 0;
        ip daddr ${vips.direct[4]} ip protocol != icmp counter; udp dport 7948 ${isInner} counter; }; }'`,
    )
    await during()
    const printed = await this.sh('switch', 'nft list table netdev wire; nft delete table netdev wire')
    const [sent = 0, tunnelled = 0] = [...printed.matchAll(/packets (\d+)/g)].map(match => Number(match[1]))
    return { sent, tunnelled }
  }

  /** Why DSR is not fully active for the Service `direct`, according to a node. */
  async reasonOn(host: string): Promise<string | undefined> {
    const status = await this.speakers.status(host)
    return status?.directReturn?.find(entry => entry.service === 'default/direct')?.because
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.speakers[Symbol.asyncDispose]()
  }
}

const forwarding = { 'net.ipv4.ip_forward': 1, 'net.ipv6.conf.all.forwarding': 1 } as const

const run = (lab: SpeakerLab, host: string, ...commands: readonly string[]): Promise<string> =>
  lab.run(host, 'sh', '-ec', `ip -batch - <<END\n${commands.join('\n')}\nEND`)

/** Adds a host behind `parent`, which routes for it. */
async function addBehind(
  lab: SpeakerLab,
  parent: string,
  host: string,
  [gateway4, gateway6]: readonly [string, string],
  addresses: readonly string[],
): Promise<void> {
  await lab.net.host(host)
  await lab.net.sysctl(parent, forwarding)
  await run(
    lab,
    parent,
    `link add cni0 type veth peer name eth0 netns ${lab.net.namespace(host)}`,
    `address add ${gateway4}/24 dev cni0`,
    `address add ${gateway6}/64 dev cni0 nodad`,
    'link set cni0 up',
  )
  await run(
    lab,
    host,
    ...addresses.map(
      address => `address add ${address}${address.includes(':') ? '/64 nodad' : '/24'} dev eth0`,
    ),
    'link set eth0 up',
    `route add default via ${gateway4}`,
    `route add default via ${gateway6}`,
  )
}

const addClient = (lab: SpeakerLab): Promise<void> =>
  addBehind(lab, 'client', 'far', ['10.88.0.1', 'fd88::1'], Object.values(clientAddresses))

async function addPods(lab: SpeakerLab, index: number): Promise<void> {
  const host = nodeName(index)
  const addresses = families.flatMap(family => [1, 2].map(pod => podAddress(`${index}.${pod}`, family)))
  await addBehind(lab, host, `pods-${host}`, [`10.244.${index}.1`, `fd44:${index}::1`], addresses)
  const others = lab.nodes.map((_, i) => i + 1).filter(other => other !== index)
  await run(
    lab,
    host,
    'route add default via 10.77.0.1',
    'route add default via fd77::1',
    ...others.flatMap(other => [
      `route add 10.244.${other}.0/24 via 10.77.0.1${other}`,
      `route add fd44:${other}::/64 via fd77::1${other}`,
    ]),
  )
  const program = fileURLToPath(new URL('../programs/flow-server.mjs', import.meta.url))
  const server = lab.net.spawn(`pods-${host}`, process.execPath, [program, '8443', ...addresses])
  if (server.stdout) await once(server.stdout, 'data')
}
