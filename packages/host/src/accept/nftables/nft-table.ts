import { usualGossipPort } from '../delivery-backend.ts'

/** The contents of Carillon's nftables table. */
export interface Rules {
  /** Input for `nft -f` that replaces the table's contents, except for the elements of `persistentSets`. */
  readonly text: string
  /** Declarations, by name, of the sets whose elements survive rule changes. */
  readonly persistentSets: ReadonlyMap<string, string>
}

const table = 'inet carillon'

/** The table name of the speaker with this gossip port. */
export const tableNameOf = (gossipPort: number): string =>
  gossipPort === usualGossipPort ? 'carillon' : `carillon-${gossipPort}`

/** Rewrites nft input to use the table of the speaker with this gossip port. */
export const inTableOf = (gossipPort: number, input: string): string =>
  input.replaceAll(table, `inet ${tableNameOf(gossipPort)}`)

/** Removes the table if it exists. */
export const noRules: Rules = {
  text: `add table ${table}\ndelete table ${table}\n`,
  persistentSets: new Map(),
}

/** A set or map with all of its elements. */
export interface Elements {
  readonly kind: 'set' | 'map'
  readonly name: string
  readonly type: string
  readonly elements: readonly string[]
}

/** `{ a, b }` */
export const listed = (values: readonly string[]): string => `{ ${values.join(', ')} }`

/** The declaration of a chain with its rules. */
export const chain = (name: string, ...rules: readonly string[]): string =>
  [`  chain ${name} {`, ...rules.map(rule => `    ${rule}`), '  }'].join('\n')

/**
 * Builds rules that replace the current ones. Obsolete chains are emptied but not deleted: Linux before 6.2
 * cannot delete a chain in the same transaction as its last reference.
 */
export function makeRules(
  sets: readonly Elements[],
  chains: readonly string[],
  persistentSets: ReadonlyMap<string, string> = new Map(),
): Rules {
  const lines = [`add table ${table}`, `flush table ${table}`]
  for (const { kind, name, type } of sets)
    lines.push(`add ${kind} ${table} ${name} { type ${type}; }`, `flush ${kind} ${table} ${name}`)
  for (const [name, declaration] of persistentSets) lines.push(`add set ${table} ${name} ${declaration}`)
  lines.push(`table ${table} {`, ...chains, '}')
  for (const { name, elements } of sets)
    if (elements.length > 0) lines.push(`add element ${table} ${name} ${listed(elements)}`)
  return { text: `${lines.join('\n')}\n`, persistentSets }
}

/** Input for `nft -f` that deletes persistent sets. Adds each set first, because a firewall restart may have removed it. */
export const removalOf = (persistentSets: Iterable<readonly [name: string, declaration: string]>): string =>
  [...persistentSets]
    .map(([name, declaration]) => `add set ${table} ${name} ${declaration}\ndelete set ${table} ${name}\n`)
    .join('')

/** A chain that every version of the table has, and that tells it apart from a foreign table with the same name. */
export const ownChain = 'limiting'

/** Input for `nft -f` that prints the counters, and fails if Carillon's table is missing. */
export const presenceCheck: string = `list chain ${table} ${ownChain}\nlist counters table ${table}\n`

/** Parses the packet count of each named counter from nft's output. */
export const countersIn = (printed: string): ReadonlyMap<string, number> =>
  new Map(
    [...printed.matchAll(/counter (\S+) \{\s*packets (\d+)/g)].map(([, name = '', packets]) => [
      name,
      Number(packets),
    ]),
  )
