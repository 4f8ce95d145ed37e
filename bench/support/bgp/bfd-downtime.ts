import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { execPath } from 'node:process'
import { setTimeout as pause } from 'node:timers/promises'
import { monotonic, ProbeClient } from '../probe-client.ts'
import { Segment, type SegmentNode } from '../segment.ts'
import { bin } from '../speakers.ts'
import { until } from './end.ts'

const [router, vip] = ['10.77.0.1', '192.0.2.1']

const manifests = (intervalMs: number): string => `
{ apiVersion: metallb.io/v1beta1, kind: IPAddressPool, metadata: { name: routed }, spec: { addresses: [${vip}/32] } }
---
{ apiVersion: metallb.io/v1beta1, kind: BGPAdvertisement, metadata: { name: all } }
---
apiVersion: metallb.io/v1beta1
kind: BFDProfile
metadata: { name: fast }
spec: { receiveInterval: ${intervalMs}, transmitInterval: ${intervalMs}, detectMultiplier: 3 }
---
apiVersion: metallb.io/v1beta2
kind: BGPPeer
metadata: { name: router }
spec: { myASN: 65002, peerASN: 65001, peerAddress: ${router}, bfdProfile: fast, connectTime: 1s }
---
{ apiVersion: v1, kind: Service, metadata: { name: echo }, spec: { type: LoadBalancer, loadBalancerIP: ${vip}, ports: [{ port: 7000, protocol: UDP }] } }
`

const session = (as: number, peer: string, peerAs: number): string => `protocol bgp {
  local as ${as}; neighbor ${peer} as ${peerAs}; bfd on;
  connect delay time 1; connect retry time 1; error wait time 1, 1;
  ipv4 { import all; export where source = RTS_STATIC; };
}`

/**
 * Two hosts announce a VIP to BIRD, which routes for a client on its own host. Cuts the link of the host that serves the client,
 * and returns the client's downtime in each run.
 */
export async function bfdDowntimes(
  product: 'Carillon' | 'BIRD',
  intervalMs: number,
  runs: number,
): Promise<number[]> {
  await using segment = await Segment.build('bfd', 2)
  const answers = ['chrt', '--rr', '2', segment.compile('answers.cc')]
  const file = (name: string, text: string): string => {
    writeFileSync(join(segment.folder, name), text)
    return join(segment.folder, name)
  }
  const bird = ({ name, address }: Pick<SegmentNode, 'name' | 'address'>, ...protocols: string[]): void => {
    const bfd = `protocol bfd { interface "*" { interval ${intervalMs} ms; multiplier 3; }; }`
    const path = file(
      `${name}.conf`,
      [`router id ${address};`, 'protocol device {}', bfd, ...protocols].join('\n'),
    )
    segment.spawn(name, ['bird', '-f', '-c', path, '-s', `${path}.ctl`])
  }
  const sessions = segment.nodes.map(({ address }) => session(65_001, address, 65_002))
  bird(
    { name: 'client', address: router },
    'protocol kernel { merge paths; ipv4 { export all; }; }',
    ...sessions,
  )
  const run = [
    execPath,
    bin,
    'run',
    '--accept=none',
    `--manifests=${file('cluster.yaml', manifests(intervalMs))}`,
  ]
  for (const node of segment.nodes) {
    await segment.net.serve(node.name, [vip])
    segment.spawn(node.name, [...answers, 'serve', node.name])
    if (product === 'Carillon') segment.spawn(node.name, [...run, ...segment.keyFlags, `--node=${node.name}`])
    else bird(node, `protocol static { ipv4; route ${vip}/32 blackhole; }`, session(65_002, router, 65_001))
  }
  const hasBothPaths = async (): Promise<true | undefined> =>
    (await segment.net.ipIn('client', 'route', 'show', vip)).includes('nexthop') || undefined
  const downtimes: number[] = []
  while (downtimes.length < runs) {
    await until('a route over both hosts', 60, hasBothPaths, 200)
    const client = new ProbeClient(segment.spawn('client', [...answers, 'ask', vip, '5'], true))
    // BFD starts with a packet a second. The random part varies the phase of the timers.
    await pause(3000 + intervalMs * Math.random())
    const server = await until('replies', 10, async () => client.steady(500), 50)
    const cutAt = monotonic()
    await segment.disconnect(server)
    await until(
      'replies from the other host',
      10,
      async () => (client.steady(300) ?? server) !== server || undefined,
      50,
    )
    downtimes.push(client.outage(cutAt, monotonic() - 100).gapMs)
    client.end()
    await segment.reconnect(server)
  }
  return downtimes
}
