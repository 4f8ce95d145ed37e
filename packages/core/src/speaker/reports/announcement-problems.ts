import type { Config, Plan, Problem, Service } from '@carillon/model'
import { externalIpProblems } from '@carillon/model/unstable'

/** Warns if the exclusion label is on every node with a speaker, as on a single-node kubeadm or Talos cluster. */
function exclusionProblems(node: string, { nodes }: Plan): readonly Problem[] {
  const alive = [...nodes.values()].filter(facts => facts.alive)
  if (alive.length === 0 || !alive.every(({ excluded }) => excluded)) return []
  const message =
    'no node can announce IPs, because all are labelled node.kubernetes.io/exclude-from-external-load-balancers: remove the label, or start the speakers with --ignore-exclude-lb'
  return [
    { severity: 'warning', kind: 'Speaker', name: node, field: 'labels', message, code: 'notAnnounced' },
  ]
}

/** A sync group with one Service is most likely a misspelling. */
function syncGroupProblems(node: string, { services }: Plan): readonly Problem[] {
  const groups = new Map<string, string | undefined>()
  for (const { syncGroup, key } of services.values())
    if (syncGroup !== undefined) groups.set(syncGroup, groups.has(syncGroup) ? undefined : key)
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
  plan: Plan | undefined,
  config: Config | undefined,
  services: readonly Service[],
): readonly Problem[] =>
  plan && config
    ? [
        ...exclusionProblems(node, plan),
        ...syncGroupProblems(node, plan),
        ...externalIpProblems(services, config.pools),
      ]
    : []
