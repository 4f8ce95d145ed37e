// The items of an election config for an address list: the objects of `addressResources`, as a speaker would send them after parsing.
// That is the wire format, which peers of all versions hash and replay.
//
// Addresses with the same policy share a pool, named after the policy's digest. An address whose policy has no digest has its own pool.
// `isUniform` says that the list has at most one shared pool, which then has a fixed name.
import { itemTexts } from '@carillon/core/unstable'
import { joinRanges } from '@carillon/model/unstable'
import { compareText } from '@carillon/runtime/unstable'
import { ownPoolName, serviceResource, sharedPoolName } from '../address-resources.ts'
import type { ListedSpec, PoolMember } from './compiled-policy.ts'

/**
 * The item of a pool.
 *
 * @param members sorted as text. Their policies may differ in the order of keys, and the first decides.
 */
export function poolText(name: string, members: readonly PoolMember[]): string {
  const l2Ad = members[0]?.policy.l2Ad
  return itemTexts.pool({
    name,
    labels: {},
    entries: [],
    ranges: joinRanges(members),
    autoAssign: false,
    avoidBuggyIPs: false,
    l2Advertisements: l2Ad ? [{ ...l2Ad, name }] : [],
    bgpAdvertisements: [],
  })
}

/** Peers of every version replay `nodes` as the endpoints of a Service with `externalTrafficPolicy: Local`. */
function sliceText(service: string, nodes: readonly string[]): string {
  return itemTexts.slice({
    apiVersion: 'discovery.k8s.io/v1',
    kind: 'EndpointSlice',
    metadata: {
      name: service,
      namespace: 'default',
      labels: { 'kubernetes.io/service-name': service },
      annotations: {},
    },
    addressType: 'IPv4',
    endpoints: nodes.map(nodeName => ({ addresses: [], conditions: {}, nodeName })),
  })
}

/** The items of one address, with its pool if it has its own. The IP of a node is in a pool, but has no Service. */
export function ownTexts(
  spec: ListedSpec | undefined,
  isUniform: boolean,
): readonly [service?: string | undefined, pool?: string | undefined, slice?: string | undefined] {
  if (!spec) return []
  const { listed, member, assignment, entryHash, syncGroup } = spec
  const { digest } = member.policy
  const { nodes } = listed.entry
  const pool = digest === undefined ? ownPoolName(listed.name) : sharedPoolName(digest, isUniform)

  const generated = serviceResource({
    name: listed.name,
    address: listed.address,
    entryHash,
    syncGroup: syncGroup?.slice('default/'.length),
  })
  const { metadata } = generated
  const service = {
    apiVersion: generated.apiVersion,
    kind: generated.kind,
    metadata: { namespace: 'default', labels: {}, ...metadata },
    spec: {
      type: generated.spec.type,
      externalTrafficPolicy: nodes ? ('Local' as const) : ('Cluster' as const),
    },
  }

  return [
    assignment.state === 'assigned' ? itemTexts.service(service, { ...assignment, pool }) : undefined,
    digest === undefined ? poolText(pool, [member]) : undefined,
    nodes && sliceText(metadata.name, nodes),
  ]
}

/** All items of a list. */
export function itemsOf(specs: ReadonlyMap<string, ListedSpec>): readonly string[] {
  const pools = new Map<string, PoolMember[]>()
  for (const { member } of specs.values()) {
    const { digest } = member.policy
    if (digest === undefined) continue
    const members = pools.get(digest) ?? []
    members.push(member)
    pools.set(digest, members)
  }

  const isUniform = pools.size < 2
  const shared = Array.from(pools, ([digest, members]) =>
    poolText(
      sharedPoolName(digest, isUniform),
      members.sort((a, b) => compareText(a.address, b.address)),
    ),
  )
  const own = [...specs.values()].flatMap(spec => ownTexts(spec, isUniform))
  return [...shared, ...own.filter(text => text !== undefined)]
}
