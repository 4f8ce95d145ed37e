import { type Family, familyOf, formatAddress, maskAddress, parseAddress } from '@carillon/runtime'
import { sameSet } from '@carillon/runtime/unstable'
import type { NodeAddresses } from '../../node-addresses.ts'
import type { Cluster, NodeFacts } from '../cluster.ts'
import type { EligibilityCheck, SilenceReason } from '../node-verdict.ts'
import type { BgpSpec } from '../vip-spec.ts'
import type { BgpPolicy } from './policy.ts'

/** A prefix that is announced for an address of a Service. */
export interface Route {
  /** `192.168.1.240/32` */
  readonly prefix: string
  readonly family: Family
  readonly length: number
}

/** How a Service should be announced by BGP, independent of any particular node. */
export interface BgpIntent {
  readonly policy: BgpPolicy
  /** At least one ready endpoint has an address. */
  readonly serving: boolean
  /** The only eligible nodes (externalTrafficPolicy Local); undefined: no such restriction. */
  readonly locals: ReadonlySet<string> | undefined
  /** Those of `locals` whose endpoints all terminate, and whether they withdraw because an eligible node has a ready endpoint. */
  readonly terminating?: { readonly nodes: ReadonlySet<string>; readonly withdraw: boolean }
  /** Distinct prefixes. */
  readonly routes: readonly Route[]
  /** Routes that must not be announced because they lead to a node itself. */
  readonly withheld: readonly Route[]
  /** By prefix: the nodes that fail the health checks of its addresses while another node passes them. */
  readonly unserved?: ReadonlyMap<string, ReadonlySet<string>>
  /** By prefix: all nodes that fail these checks. Those that are not `unserved` announce the prefix as a last resort. */
  readonly failing?: ReadonlyMap<string, ReadonlySet<string>>
}

function prefixOf(address: string, family: Family, length: number): string {
  if (length === (family === 4 ? 32 : 128)) return `${address}/${length}`
  return `${formatAddress(maskAddress(parseAddress(address), length))}/${length}`
}

const isHost = ({ family, length }: Route): boolean => length === (family === 4 ? 32 : 128)

function routesOf(addresses: readonly string[], policy: BgpPolicy): readonly Route[] {
  const routes = new Map<string, Route>()
  for (const address of addresses) {
    const family = familyOf(address)
    for (const length of policy.lengths(family)) {
      const prefix = prefixOf(address, family, length)
      routes.set(prefix, { prefix, family, length })
    }
  }
  return [...routes.values()]
}

/** The prefixes of an intent that contain `address`. */
export function prefixesWith({ policy, routes }: BgpIntent, address: string): readonly string[] {
  const containing = new Set(routesOf([address], policy).map(({ prefix }) => prefix))
  return routes.flatMap(({ prefix }) => (containing.has(prefix) ? prefix : []))
}

const none: readonly Route[] = []

/** Adds to a specification what follows from its addresses, and from the nodes. */
export function bgpIntent(
  { policy, serving, locals, terminating: nodes }: BgpSpec,
  addresses: readonly string[],
  cluster: Cluster,
  nodeAddresses: NodeAddresses | undefined,
): BgpIntent {
  const all = routesOf(addresses, policy)
  const nodeIps = addresses.filter(address => nodeAddresses?.has(address))
  // Only host routes are withheld. Aggregates are harmless: the node's own subnet route is more specific.
  const withheld = nodeIps.length === 0 ? none : routesOf(nodeIps, policy).filter(isHost)
  const routes =
    withheld.length === 0 ? all : all.filter(({ prefix }) => withheld.every(route => route.prefix !== prefix))
  const intent = { policy, serving, locals, routes, withheld }
  if (!locals || !nodes) return intent
  const withdraw = [...locals].some(name => {
    const facts = cluster.get(name)
    return !nodes.has(name) && facts !== undefined && bgpIneligibleReason(intent, facts) === undefined
  })
  return { ...intent, terminating: { nodes, withdraw } }
}

const sameRoutes = (a: readonly Route[], b: readonly Route[]): boolean =>
  a.length === b.length && a.every(({ prefix }, i) => prefix === b[i]?.prefix)

/** Whether two intents have the same effect on every node. */
export function sameBgpIntent(a: BgpIntent | undefined, b: BgpIntent | undefined): boolean {
  if (a === b) return true
  if (!a || !b || a.policy !== b.policy || a.serving !== b.serving) return false
  if (a.terminating?.withdraw !== b.terminating?.withdraw) return false
  if (!sameSet(a.terminating?.nodes, b.terminating?.nodes)) return false
  if (a.unserved || b.unserved)
    for (const { prefix } of a.routes) {
      if (!sameSet(a.unserved?.get(prefix), b.unserved?.get(prefix))) return false
      if (!sameSet(a.failing?.get(prefix), b.failing?.get(prefix))) return false
    }
  return sameSet(a.locals, b.locals) && sameRoutes(a.routes, b.routes) && sameRoutes(a.withheld, b.withheld)
}

const isLocal = ({ locals }: BgpIntent, { name }: NodeFacts): boolean =>
  locals === undefined || locals.has(name)

const takesNewConnections = ({ terminating }: BgpIntent, { name }: NodeFacts): boolean =>
  !terminating?.withdraw || !terminating.nodes.has(name)

const isHealthy = ({ unserved }: BgpIntent, { name }: NodeFacts, prefix: string): boolean =>
  unserved?.get(prefix)?.has(name) !== true

/** Whether the endpoints and health checks allow the node to announce a prefix of the intent. */
export const canServeFrom = (intent: BgpIntent, facts: NodeFacts, prefix: string): boolean =>
  intent.serving &&
  isLocal(intent, facts) &&
  takesNewConnections(intent, facts) &&
  isHealthy(intent, facts, prefix)

const offersAny = (policy: BgpPolicy, routes: readonly Route[], labels: NodeFacts['labels']): boolean =>
  routes.some(({ family, length }) => policy.offer(labels, family, length) !== undefined)

const passesPolicy =
  (because: SilenceReason): EligibilityCheck<BgpIntent>['passes'] =>
  ({ policy }, { labels }) =>
    policy.obstacle(labels) !== because

/**
 * The eligibility checks of BGP in order, the first failure being the reason. The order is MetalLB's, with
 * `notAlive` before, and `addressOfNode`, `noPeer`, `terminatingEndpoints` and `cannotAnnounce` after.
 */
export const bgpChecks: readonly EligibilityCheck<BgpIntent>[] = [
  { because: 'notAlive', passes: (_, { alive }) => alive },
  { because: 'notOwner', passes: passesPolicy('notOwner') },
  { because: 'noMatchingAdvertisement', passes: passesPolicy('noMatchingAdvertisement') },
  { because: 'conflictingAdvertisements', passes: passesPolicy('conflictingAdvertisements') },
  { because: 'nodeNetworkUnavailable', passes: (_, { networkUnavailable }) => !networkUnavailable },
  { because: 'nodeLabeledExcludeBalancers', passes: (_, { excluded }) => !excluded },
  { because: 'nodeToBeDeleted', passes: (_, { leaving }) => !leaving },
  { because: 'noLocalEndpoints', passes: isLocal },
  { because: 'noEndpoints', passes: ({ serving }) => serving },
  {
    because: 'addressOfNode',
    passes: ({ policy, routes, withheld }, { labels }) =>
      !offersAny(policy, withheld, labels) || offersAny(policy, routes, labels),
  },
  { because: 'noPeer', passes: ({ policy, routes }, { labels }) => offersAny(policy, routes, labels) },
  { because: 'terminatingEndpoints', passes: takesNewConnections },
  {
    because: 'cannotAnnounce',
    passes: (intent, facts) =>
      facts.inability?.drained !== true &&
      (intent.unserved === undefined ||
        offersAny(
          intent.policy,
          intent.routes.filter(({ prefix }) => isHealthy(intent, facts, prefix)),
          facts.labels,
        )),
  },
]

/** Why a node does not announce the Service by BGP, or undefined if it does. */
export function bgpIneligibleReason(intent: BgpIntent, facts: NodeFacts): SilenceReason | undefined {
  return bgpChecks.find(check => !check.passes(intent, facts))?.because
}
