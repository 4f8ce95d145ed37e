import type { Problem } from '../problem.ts'
import { FieldPath } from '../resources/field-path.ts'
import type { ObjectMeta } from '../resources/metadata.ts'
import type { Snapshot } from '../snapshot.ts'
import type { Config } from './config.ts'
import { missing } from './missing.ts'

const hostname = 'kubernetes.io/hostname'

/**
 * Whether an object of this kind may be in a document that failed to parse, or have a misspelled kind. If so,
 * dangling references are not reported until that error is fixed.
 */
export const mayBeUnread = (problems: readonly Problem[], kind: string): boolean =>
  problems.some(
    ({ severity, kind: of, field }) =>
      severity === 'error' &&
      (of === kind || of === 'Manifest' || field === 'kind' || field === 'apiVersion'),
  )

/**
 * Warns about unknown Nodes in node selectors and in `alive`. Skipped if the manifests contain no Node,
 * because the Nodes then exist only in the cluster.
 */
export function missingNodes(snapshot: Snapshot, alive: readonly string[] = []): readonly Problem[] {
  const { nodes, l2Advertisements, bgpAdvertisements, bgpPeers } = snapshot
  if (nodes.length === 0 || mayBeUnread(snapshot.problems, 'Node')) return []
  const problems: Problem[] = []
  const known = new Set(nodes.flatMap(({ metadata: { name, labels } }) => [name, labels[hostname] ?? name]))
  const check = (name: string, path: FieldPath, why = ''): void => {
    if (!known.has(name)) path.warning(`${missing('Node', name, known)}${why}`, 'missingObject')
  }
  for (const name of alive) check(name, new FieldPath(problems, 'Node', name), ', but it is listed as alive')
  for (const { kind, metadata, spec } of [...l2Advertisements, ...bgpAdvertisements, ...bgpPeers]) {
    const selectors = new FieldPath(problems, kind, metadata.name).at('spec').at('nodeSelectors')
    for (const [i, { matchLabels, matchExpressions = [] }] of (spec.nodeSelectors ?? []).entries()) {
      const named = matchLabels?.[hostname]
      if (named !== undefined) check(named, selectors.at(i).at('matchLabels').at(hostname))
      for (const [j, { key, operator, values = [] }] of matchExpressions.entries())
        if (key === hostname && operator === 'In')
          for (const [k, value] of values.entries())
            check(value, selectors.at(i).at('matchExpressions').at(j).at('values').at(k))
    }
  }
  return problems
}

/** Warns about `metallb.io` objects outside the most common namespace, because a cluster reads only one namespace. */
export function strayObjects(snapshot: Snapshot): readonly Problem[] {
  const { pools, l2Advertisements, bgpAdvertisements, bgpPeers, bfdProfiles, communities } = snapshot
  const objects: readonly { readonly kind: string; readonly metadata: ObjectMeta }[] = [
    ...pools,
    ...l2Advertisements,
    ...bgpAdvertisements,
    ...bgpPeers,
    ...bfdProfiles,
    ...communities,
  ]
  const counts = new Map<string, number>()
  for (const { metadata } of objects)
    if (metadata.namespace !== undefined)
      counts.set(metadata.namespace, (counts.get(metadata.namespace) ?? 0) + 1)
  if (counts.size < 2) return []
  // Break ties in favour of MetalLB's usual namespace.
  const rank = ([name, count]: readonly [string, number]): number =>
    count + (name === 'metallb-system' ? 0.5 : 0)
  const [[home] = ['']] = [...counts].sort((a, b) => rank(b) - rank(a))
  const problems: Problem[] = []
  for (const { kind, metadata } of objects)
    if ((metadata.namespace ?? home) !== home)
      new FieldPath(problems, kind, metadata.name)
        .at('metadata')
        .at('namespace')
        .warning(
          `is ${metadata.namespace}, while others are in ${home}, and a cluster reads only one namespace: write ${home}`,
          'noEffect',
        )
  return problems
}

/** Warns about pools that no advertisement selects. `problems`: all problems of the configuration. */
export function unannouncedPools({ pools }: Config, problems: readonly Problem[]): readonly Problem[] {
  if (['L2Advertisement', 'BGPAdvertisement'].some(kind => mayBeUnread(problems, kind))) return []
  const found: Problem[] = []
  for (const { name, l2Advertisements, bgpAdvertisements } of pools)
    if (l2Advertisements.length + bgpAdvertisements.length === 0)
      new FieldPath(found, 'IPAddressPool', name).warning(
        'no L2Advertisement and no BGPAdvertisement selects it, so its addresses are not announced: create one, or add the pool to one',
        'notAnnounced',
      )
  return found
}
