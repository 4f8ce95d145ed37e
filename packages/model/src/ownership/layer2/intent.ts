import { type Family, familyOf } from '@carillon/runtime'
import { Interner, sameSet } from '@carillon/runtime/unstable'
import type { NodeAddresses } from '../../node-addresses.ts'
import type { NodeFacts } from '../cluster.ts'
import type { EligibilityCheck, SilenceReason } from '../node-verdict.ts'
import type { Layer2Spec } from '../vip-spec.ts'
import { canAnnounce, failsStrictCheck } from './eligibility.ts'
import type { Layer2Ad } from './node-matcher.ts'
import type { AddressSubnets, SubnetIndex } from './subnet-index.ts'

/** Sorted interface names, or `all` for every interface of the node. */
export type Interfaces = 'all' | readonly string[]

/** How a Service should be announced on layer 2, independent of any particular node. */
export interface Layer2Intent {
  /** The advertisements of the pool that match the Service. */
  readonly ads: readonly Layer2Ad[]
  /** Why no node may announce the Service. If undefined, an election is held. */
  readonly refused: SilenceReason | undefined
  /** The only eligible nodes (externalTrafficPolicy Local); undefined: no such restriction. */
  readonly locals: ReadonlySet<string> | undefined
  /** Those of `locals` that are only a fallback, because their endpoints terminate or wait for kube-proxy. */
  readonly terminating?: ReadonlySet<string> | undefined
  /** Nodes with local endpoints for every Service on a shared address. They outrank the other nodes. */
  readonly servingAll: ReadonlySet<string> | undefined
  /** The published subnets that contain the Service's addresses. Nodes attached to them are preferred. */
  readonly surroundings: AddressSubnets
  /** The distinct families of the Service's addresses, in address order. */
  readonly families: readonly Family[]
}

const sharedFamilies = new Interner<readonly Family[]>()

/** Interned intents, because thousands of Services have equal ones. Keyed by advertisements, then by the other fields. */
const internedIntents = new WeakMap<Layer2Intent['ads'], Map<string, Layer2Intent>>()

function intern(intent: Layer2Intent): Layer2Intent {
  const { ads, refused, locals, families, surroundings } = intent
  if (locals) return intent
  const known = internedIntents.get(ads) ?? new Map<string, Layer2Intent>()
  internedIntents.set(ads, known)
  const key = `${refused} ${families} ${surroundings.key}`
  const shared = known.get(key) ?? intent
  known.set(key, shared)
  return shared
}

/** Adds to a specification what follows from its addresses. */
export function layer2Intent(
  spec: Layer2Spec,
  addresses: readonly string[],
  subnets: SubnetIndex,
  nodeAddresses: NodeAddresses | undefined,
): Layer2Intent {
  const { ads, locals, terminating } = spec
  const areNodeAddresses = addresses.every(address => nodeAddresses?.has(address))
  const refused = spec.refused ?? (areNodeAddresses ? 'addressOfNode' : undefined)
  const all = [...new Set(addresses.map(familyOf))]
  const families = sharedFamilies.of(all.join(), all)
  const surroundings = subnets.containing(addresses)
  return intern({ ads, refused, locals, terminating, servingAll: undefined, surroundings, families })
}

/** The nodes with local endpoints for all of the Services. Undefined if the Services have the same eligible nodes. */
export function nodesServingAll(intents: readonly Layer2Intent[]): ReadonlySet<string> | undefined {
  const restricted = intents.flatMap(({ refused, locals }) => (refused || !locals ? [] : [locals]))
  const [first, ...others] = restricted
  if (!first || (intents.length === restricted.length && others.every(other => sameSet(other, first))))
    return undefined
  return new Set([...first].filter(name => others.every(other => other.has(name))))
}

/** Whether two intents have the same effect on every node. */
export function sameLayer2Intent(a: Layer2Intent | undefined, b: Layer2Intent | undefined): boolean {
  if (a === b) return true
  if (!a || !b || a.refused !== b.refused || a.ads.length !== b.ads.length) return false
  if (!a.ads.every((ad, i) => ad === b.ads[i]) || a.families.join() !== b.families.join()) return false
  if (a.surroundings.key !== b.surroundings.key) return false
  return (
    sameSet(a.locals, b.locals) &&
    sameSet(a.terminating, b.terminating) &&
    sameSet(a.servingAll, b.servingAll)
  )
}

/**
 * The layer 2 eligibility checks in order; the first failure is the reason. They are only used for
 * explanations, and must agree with `isCandidate`, which selects the candidates.
 */
export const layer2Checks: readonly EligibilityCheck<Layer2Intent>[] = [
  { because: 'notAlive', passes: (_, { alive }) => alive },
  { because: 'noEndpoints', passes: ({ refused }) => refused !== 'noEndpoints' },
  {
    because: 'sharedIPWithServiceSelector',
    passes: ({ refused }) => refused !== 'sharedIPWithServiceSelector',
  },
  {
    because: 'noMatchingAdvertisement',
    passes: ({ ads }, { labels }) => ads.some(({ matcher }) => matcher.score(labels) !== undefined),
  },
  { because: 'nodeNetworkUnavailable', passes: (_, { networkUnavailable }) => !networkUnavailable },
  { because: 'nodeLabeledExcludeBalancers', passes: (_, { excluded }) => !excluded },
  { because: 'nodeToBeDeleted', passes: (_, { leaving }) => !leaving },
  { because: 'noLocalEndpoints', passes: ({ locals }, { name }) => locals === undefined || locals.has(name) },
  { because: 'addressOfNode', passes: ({ refused }) => refused !== 'addressOfNode' },
  { because: 'otherManifests', passes: (_, { apart }) => !apart },
  {
    because: 'cannotAnnounce',
    passes: ({ ads, families, surroundings }, facts) =>
      families.some(
        family => canAnnounce(ads, family, facts) && !failsStrictCheck(surroundings, family, facts),
      ),
  },
]

/** Why a node cannot be elected for the Service, or undefined if it is a candidate. */
export function layer2IneligibleReason(intent: Layer2Intent, facts: NodeFacts): SilenceReason | undefined {
  return layer2Checks.find(check => !check.passes(intent, facts))?.because
}

/** The union of the interfaces of all advertisements that match the Service and include the node. */
export function layer2Interfaces(intents: readonly Layer2Intent[], { labels }: NodeFacts): Interfaces {
  const names = new Set<string>()
  for (const { ads } of intents) {
    for (const { ad, matcher } of ads) {
      if (matcher.score(labels) === undefined) continue
      if (ad.interfaces.length === 0) return 'all'
      for (const name of ad.interfaces) names.add(name)
    }
  }
  return [...names].sort()
}
