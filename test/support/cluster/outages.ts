import { configuration } from './objects.ts'
import type { ScenarioCluster } from './scenario-cluster.ts'

/** The only IP of a dedicated pool, whose L2Advertisement the tests break. */
export const oddAddress = '10.89.0.240'
export const oddConfiguration: readonly object[] = [
  configuration('IPAddressPool', 'odd', { addresses: [`${oddAddress}/32`], autoAssign: false }),
  configuration('L2Advertisement', 'odd', { ipAddressPools: ['odd'] }),
]

/** The cluster and node on which a failure is injected. */
export interface FailureTarget {
  readonly cluster: ScenarioCluster
  /** The node that announces the address. */
  readonly owner: string
}

/** A failure that makes an IP unreachable, or lets a foreign device answer for it. */
export interface Outage {
  readonly name: string
  readonly cause: (place: FailureTarget) => Promise<unknown>
  readonly repair: (place: FailureTarget) => Promise<unknown>
  /** The expected text in the Service's events and in `carillon status`. */
  readonly message: RegExp
  /** Whether the IP fails over, so that the Service becomes reachable again. */
  readonly moves?: true
}

const system = ['--namespace', 'metallb-system']

const advertise = (cluster: ScenarioCluster, spec: object): Promise<string> =>
  cluster.apply(configuration('L2Advertisement', 'odd', { ipAddressPools: ['odd'], ...spec }))

const select = (cluster: ScenarioCluster, app: string): Promise<string> =>
  cluster.kubectl('patch', 'service', 'odd', '--patch', JSON.stringify({ spec: { selector: { app } } }))

async function nft(cluster: ScenarioCluster, host: string, command: string): Promise<void> {
  const { code, stderr } = await cluster.net.exec(host, 'nft', [command])
  if (code !== 0) throw new Error(`nft on ${host}: ${stderr}`)
}

const filter = `table netdev answers {
  chain out {
    type filter hook egress device eth0 priority 0;
    ether type arp arp operation reply arp saddr ip ${oddAddress} drop
  }
}`

export const outages: readonly Outage[] = [
  {
    name: 'an L2Advertisement with a mistyped interface',
    cause: ({ cluster }) => advertise(cluster, { interfaces: ['nosuch0'] }),
    repair: ({ cluster }) => advertise(cluster, { interfaces: [] }),
    message: /no node can announce 10\.89\.0\.240 .*cannot use nosuch0/,
  },
  {
    name: 'a deleted L2Advertisement',
    cause: ({ cluster }) => cluster.kubectl('delete', 'l2advertisement', 'odd', ...system),
    repair: ({ cluster }) => advertise(cluster, {}),
    message:
      /no node announces 10\.89\.0\.240: no L2Advertisement and no BGPAdvertisement selects pool "odd"/,
  },
  {
    name: 'a Service without a ready Pod',
    cause: ({ cluster }) => select(cluster, 'none'),
    repair: ({ cluster }) => select(cluster, 'web'),
    message: /no node announces 10\.89\.0\.240: .*endpoint/,
  },
  {
    name: 'a foreign device with the same IP',
    cause: ({ cluster }) => cluster.net.ipIn('router', 'addr', 'add', `${oddAddress}/32`, 'dev', 'eth0'),
    repair: ({ cluster }) => cluster.net.ipIn('router', 'addr', 'del', `${oddAddress}/32`, 'dev', 'eth0'),
    message: /10\.89\.0\.240 as well|10\.89\.0\.240, which .* is also used by/,
  },
  {
    name: 'a filter that drops the ARP replies of the owner',
    cause: ({ cluster, owner }) => nft(cluster, owner, filter),
    repair: ({ cluster, owner }) => nft(cluster, owner, 'delete table netdev answers'),
    message: /announces 10\.89\.0\.240, but its replies/,
    moves: true,
  },
]
