import type { Plan, Problem } from '@carillon/model'
import { externalIpProblems } from '@carillon/model/unstable'
import type { Vips } from '../inputs/vip-inputs.ts'
import type { Messages } from '../messages.ts'

/** Warns if the exclusion label is on every node with a speaker, as on a single-node kubeadm or Talos cluster. */
function exclusionProblems(node: string, { nodes }: Plan, message: string): readonly Problem[] {
  const alive = [...nodes.values()].filter(facts => facts.alive)
  if (alive.length === 0 || !alive.every(({ excluded }) => excluded)) return []
  return [
    { severity: 'warning', kind: 'Speaker', name: node, field: 'labels', message, code: 'notAnnounced' },
  ]
}

/** A sync group with one Service is most likely a misspelling. */
function syncGroupProblems(node: string, { services }: Plan): readonly Problem[] {
  const groups = new Map<string, string | undefined>()
  // An entry of an address list is its own group, and may have one address.
  for (const { syncGroup, key, entryKey } of services.values())
    if (syncGroup !== undefined && entryKey === undefined)
      groups.set(syncGroup, groups.has(syncGroup) ? undefined : key)
  return [...groups].flatMap(([group, only]) =>
    only === undefined
      ? []
      : {
          severity: 'warning',
          kind: 'Speaker',
          name: node,
          field: 'syncGroup',
          message: `${only} is the only Service in the sync group ${JSON.stringify(group)}: check its annotation carillon.io/sync-group`,
        },
  )
}

/** Warnings about IPs that are not announced as intended although the configuration is valid. */
export const announcementProblems = (
  node: string,
  plan: Plan,
  vips: Vips,
  messages: Messages,
): readonly Problem[] => [
  ...exclusionProblems(node, plan, messages.allExcluded),
  ...syncGroupProblems(node, plan),
  ...externalIpProblems(vips.snapshot.services, vips.ownConfig.pools),
]
