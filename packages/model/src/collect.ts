import { sameList } from '@carillon/runtime/unstable'
import type { Problem } from './problem.ts'
import { namespacedKinds } from './resources/parse.ts'
import type { Resource } from './resources/resource.ts'
import type { Secret } from './resources/secret.ts'
import { emptySnapshot, type Snapshot, type SnapshotList } from './snapshot.ts'

const lists: { readonly [Kind in Resource['kind']]?: SnapshotList } = {
  IPAddressPool: 'pools',
  L2Advertisement: 'l2Advertisements',
  BGPAdvertisement: 'bgpAdvertisements',
  BGPPeer: 'bgpPeers',
  BFDProfile: 'bfdProfiles',
  Community: 'communities',
  Service: 'services',
  EndpointSlice: 'endpointSlices',
  Node: 'nodes',
  Namespace: 'namespaces',
  Secret: 'secrets',
}

/** The identity of an object: no two objects may have the same. */
export function identityOf(kind: string, name: string, namespace: string | undefined): string {
  return `${kind} ${namespacedKinds.has(kind) ? (namespace ?? 'default') : ''} ${name}`
}

/** The identity of a resource. */
export const keyOf = ({ kind, metadata }: Resource): string =>
  identityOf(kind, metadata.name, metadata.namespace)

/** The list of a snapshot for objects of a kind, if any. */
export const listOf = (kind: string): SnapshotList | undefined =>
  Object.hasOwn(lists, kind) ? lists[kind as Resource['kind']] : undefined

/** Merges a Secret with its sealed duplicate; the Secret with values wins. Returns false if both have values. */
function joinSealed(secret: Secret, known: Resource[]): boolean {
  if (secret.isSealed) return true
  const at = known.findIndex(one => one.kind === 'Secret' && one.isSealed && keyOf(one) === keyOf(secret))
  if (at >= 0) known[at] = secret
  return at >= 0
}

/** Sorts resources into a snapshot. Duplicates are errors. Unchanged lists of `previous` are kept. */
export function collect(
  resources: readonly Resource[],
  problems: readonly Problem[],
  previous: Snapshot = emptySnapshot,
): Snapshot {
  return collectFromFiles(resources, problems, previous, () => [])
}

/** Like `collect`, but names the files of duplicates. `filesWith` returns the files that contain an object identity. */
export function collectFromFiles(
  resources: readonly Resource[],
  problems: readonly Problem[],
  previous: Snapshot,
  filesWith: (identity: string) => readonly string[],
): Snapshot {
  const found = new Map<SnapshotList, Resource[]>()
  const all: Problem[] = [...problems]
  const seen = new Set<string>()
  for (const resource of resources) {
    const list = lists[resource.kind]
    if (!list) continue
    const { name } = resource.metadata
    const namespace = namespacedKinds.has(resource.kind)
      ? (resource.metadata.namespace ?? 'default')
      : undefined
    const key = keyOf(resource)
    if (seen.has(key)) {
      if (resource.kind === 'Secret' && joinSealed(resource, found.get(list) ?? [])) continue
      const files = filesWith(key)
      const scope = namespace === undefined ? '' : ` in namespace ${namespace}`
      const where = files.length === 0 ? '' : `, in ${files.join(' and ')}`
      all.push({
        severity: 'error',
        kind: resource.kind,
        name,
        ...(namespace === undefined ? {} : { namespace }),
        field: 'metadata.name',
        message: `there are two objects with this kind and name${scope}${where}: remove one`,
        code: 'conflict',
      })
      continue
    }
    seen.add(key)
    const items = found.get(list)
    if (items) items.push(resource)
    else found.set(list, [resource])
  }
  const next: Record<string, readonly unknown[]> = {}
  for (const list of Object.values(lists)) {
    const items = found.get(list) ?? []
    next[list] = sameList(items, previous[list]) ? previous[list] : items
  }
  return {
    ...(next as unknown as Snapshot),
    problems: sameList(all, previous.problems) ? previous.problems : all,
  }
}
