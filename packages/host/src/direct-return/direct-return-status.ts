import type { DirectReturnStatus } from '@carillon/core'
import type { Snapshot } from '@carillon/model'
import { directReturnOf, serviceKey } from '@carillon/model/unstable'

/** Why a Service does not have the full benefit of DSR on this node. */
export const reasons = {
  switchedOff: 'direct server return is not enabled: start all speakers with --direct-return',
  noNode: 'DSR is not used: no speaker with --direct-return runs on the nodes of the Pods',
  external: 'DSR is not used: the endpoints have no nodeName, so they count as outside the cluster',
  unroutable: 'the Pods on this node get no DSR connections: the node has no route to the network of the VIP',
  blocked: (node: string, peers: string): string =>
    `the DSR tunnel between ${node} and ${peers} does not work: new connections go to other Pods, or do not use DSR`,
  unforwarded: (node: string): string =>
    `${node} drops DSR connections to its Pods: new connections go to other Pods, or do not use DSR`,
  noPods: 'DSR is not used: the Service has no ready Pod',
  unannounced: 'DSR is not used: no node announces the VIP',
  relayed: (links: readonly string[]): string =>
    `this node sends its replies through the node that holds the VIP, because pings from the VIP get no response on ${links.join(' and ')}; connections still survive a failover`,
  repliesDropped:
    'no client completed a handshake with this node: a CNI plugin, hypervisor or router probably drops replies whose source is the VIP',
} as const

/** The DSR status of each Service that requests it, for `carillon status` and `explain`. */
export const directReturnStatus = (
  snapshot: Snapshot,
  direct: { status(): readonly DirectReturnStatus[] } | undefined,
): readonly DirectReturnStatus[] =>
  direct?.status() ??
  snapshot.services
    .filter(directReturnOf)
    .map(service => ({ service: serviceKey(service), because: reasons.switchedOff }))
