import type { Config, Problem, Protocol, ReasonText, ServicePlan, SilenceReason } from '@carillon/model'
import { reasonText } from '@carillon/model'
import { causeText, isHostVip, type UnannouncedCause } from '@carillon/model/unstable'

/** A preferred host that has never been a member. */
export interface UnknownHost {
  readonly host: string
  /** The hosts that have been members, as text. */
  readonly known: string
  /** The member whose name is most similar, if any is. */
  readonly closest?: string | undefined
  /** The L2Advertisement that prefers the host. Undefined if an address list or `--prefer` does. */
  readonly advertisement: string | undefined
  /** This node. */
  readonly node: string
}

/**
 * The words of a front end for everything that depends on how the speaker is configured and inspected. The speaker passes codes and
 * fields, and never alters a text afterwards, so the errors of announcers and health checks reach the user as they are.
 */
export interface Messages {
  /** Why a node does not announce an address. */
  reason(because: SilenceReason, protocol: Protocol): ReasonText
  /** Why no node announces an address. */
  unannounced(cause: UnannouncedCause): ReasonText
  /** How the user sets an option. */
  option(name: 'sticky' | 'spread' | 'rankRoutes' | 'vrrp' | 'name' | 'gossipKey' | 'gossipLabel'): string
  /** What all nodes must agree on, in the plural. */
  readonly configNoun: string
  /** Where the user has configured the address of a Service. */
  originOf(service: ServicePlan | undefined): string
  /**
   * The history event and the log fields for a new configuration.
   *
   * @param isGenerated all pools stand for the VIPs of a host
   */
  configApplied(
    config: Config,
    vips: number,
    isGenerated?: boolean,
  ): { readonly message: string; readonly fields: object }
  unknownPreferredHost(host: UnknownHost): Omit<Problem, 'severity'>
  /** Every node has the exclusion label. */
  readonly allExcluded: string
  readonly advice: {
    /** For the verdicts with these causes. */
    readonly announcementFailed: string
    readonly isolated: string
    readonly notReported: string
    readonly lacksConfig: string
    readonly configDiffers: string
    readonly noBgpSession: string
    /** MetalLB's speakers may elect a node outside the subnet of an address. */
    readonly mixedSubnets: string
    announcerFailed(node: string): string
    ownersDiffer(nodes: readonly [string, string]): string
    gossipBlocked(port: string, hosts: readonly [string, string]): string
  }
}

const flags = {
  sticky: '--sticky',
  spread: '--spread',
  rankRoutes: '--rank-routes',
  vrrp: '--vrrp',
  name: '--node',
  gossipKey: '--gossip-key-file',
  gossipLabel: '--gossip-label',
} as const

const counted = (count: number, one: string, many: string): string => `${count} ${count === 1 ? one : many}`

/** The messages of the `carillon` program, which name its flags and commands, and MetalLB's resources. */
export const operatorMessages = (standalone: boolean): Messages => ({
  reason: reasonText,
  unannounced: causeText,
  option: name => flags[name],
  configNoun: standalone ? 'manifests' : 'object versions',
  originOf: service => (isHostVip(service) ? '--address' : 'the pool'),
  configApplied({ pools }, vips, isGenerated) {
    const hasOnlyFlags = pools.length > 0 && isGenerated
    const what = hasOnlyFlags ? counted(vips, 'address', 'addresses') : counted(pools.length, 'pool', 'pools')
    return {
      message: `configuration with ${what} applied`,
      fields: hasOnlyFlags ? { addresses: vips } : { pools: pools.length },
    }
  },
  unknownPreferredHost: ({ host, known, advertisement, node }) => ({
    ...(advertisement === undefined
      ? { kind: 'Speaker', name: node, field: '--prefer' }
      : { kind: 'L2Advertisement', name: advertisement, field: 'spec.preferredNodeSelectors' }),
    message: `the preferred host "${host}" has not joined the cluster: start it, or correct the name in --prefer or the manifest (known hosts: ${known})`,
  }),
  allExcluded:
    'no node can announce IPs, because all are labelled node.kubernetes.io/exclude-from-external-load-balancers: remove the label, or start the speakers with --ignore-exclude-lb',
  advice: {
    announcementFailed: 'run "carillon doctor" on that node',
    isolated: 'ask another node, and run "carillon doctor" on this node',
    notReported:
      'ask that node itself; MetalLB speakers and clusters of more than 64 members send no reports',
    lacksConfig: standalone
      ? 'copy the manifests of the other hosts to it'
      : 'check that it can read from the API server',
    configDiffers: standalone
      ? 'use the same manifests on every host'
      : 'check that all speakers can read from the API server and have the same flags',
    noBgpSession: '"carillon bgp sessions" on a node shows why',
    mixedSubnets: 'replace them, or set nodeSelectors in the L2Advertisement',
    announcerFailed: node => `run "carillon doctor" on ${node} to find the cause`,
    ownersDiffer: ([a, b]) => `compare "carillon members" on ${a} and ${b}`,
    gossipBlocked: (port, [a, b]) =>
      `open port ${port} between ${a} and ${b}, for UDP and TCP; "carillon doctor" helps to find the firewall`,
  },
})
