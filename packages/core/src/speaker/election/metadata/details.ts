// The wire format of `NodeMetadata.details`: one JSON document for each item. Readers skip the forms that they do not know.
//
//   [range]                    in `lost`, for another cause than a health check
//   [range, why]               a failing health check
//   [range, why, "strict"]     a failing strict health check
//   {"kept": range, "why"}     a failing health check on the last healthy owner
//   {"subnet", "links"?}       an entry of `subnets`, with its `subnetLinks`
//   {"without": name, "role"}  an unusable interface
import type { NodeConditions, SpeakerRole } from '@carillon/model'
import { isRecord } from '@carillon/runtime/unstable'
import type { ElectionConfig } from '../../inputs/election-config/election-config.ts'
import { digestOfItems } from '../../inputs/election-config/item-sum.ts'

const layer2Roles: readonly SpeakerRole[] = ['ipv4', 'ipv6']

/** Writes the conditions whose size has no bound. */
export function writeDetails(conditions: NodeConditions): ElectionConfig {
  const { lost, unserved, strict, subnets, subnetLinks, without } = conditions
  const documents: object[] = []

  for (const range of lost ?? []) if (!unserved?.has(range)) documents.push([range])
  for (const [range, why] of unserved ?? []) {
    if (strict?.has(range)) documents.push([range, why, 'strict'])
    else if (lost?.has(range)) documents.push([range, why])
    else documents.push({ kept: range, why })
  }

  for (const subnet of subnets ?? []) {
    const links = subnetLinks?.get(subnet)
    documents.push({ subnet, links: links && [...links] })
  }
  for (const role of layer2Roles)
    for (const name of without[role] ?? []) documents.push({ without: name, role })

  const items = documents.map(document => JSON.stringify(document))
  return { digest: digestOfItems(items), items }
}

const isText = (value: unknown): value is string => typeof value === 'string'

function parse(text: string): unknown {
  try {
    return JSON.parse(text)
  } catch {
    return undefined
  }
}

/** Reverses `writeDetails`, and skips malformed items. */
export function readDetails({ items }: ElectionConfig): NodeConditions {
  const documents = items.map(parse)
  const lost = new Set<string>()
  const unserved = new Map<string, string>()
  const strict = new Set<string>()
  for (const [range, why, mark] of documents.filter(Array.isArray)) {
    if (!isText(range)) continue
    lost.add(range)
    if (isText(why)) unserved.set(range, why)
    if (mark === 'strict') strict.add(range)
  }

  const subnets = new Set<string>()
  const subnetLinks = new Map<string, ReadonlySet<string>>()
  const without: Partial<Record<SpeakerRole, Set<string>>> = {}
  for (const { kept, why, subnet, links, without: name, role } of documents.filter(isRecord)) {
    if (isText(kept) && isText(why)) unserved.set(kept, why)
    if (isText(subnet)) subnets.add(subnet)
    if (isText(subnet) && Array.isArray(links)) subnetLinks.set(subnet, new Set(links.filter(isText)))
    if (isText(name) && (role === 'ipv4' || role === 'ipv6')) {
      without[role] ??= new Set()
      without[role].add(name)
    }
  }

  return {
    unable: {},
    without,
    subnets,
    ...(subnetLinks.size > 0 && { subnetLinks }),
    ...(lost.size > 0 && { lost }),
    ...(unserved.size > 0 && { unserved }),
    ...(strict.size > 0 && { strict }),
  }
}
