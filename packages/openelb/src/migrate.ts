import type { Problem } from '@carillon/model'
import type { UnknownRecord } from '@carillon/runtime/unstable'
import { checkKnownOptions } from '@carillon/runtime/unstable'
import { keyOf, type Manifest, nameOf } from './manifest.ts'
import { Notes } from './notes.ts'
import { sortObjects } from './objects.ts'
import { writePeers } from './peers.ts'
import { labelsOfNamespaces, readPools, usedAddresses, writeAdvertisements, writePools } from './pools.ts'
import { readServices, writeService } from './services.ts'
import { verify } from './verify.ts'

/** Options of `migrate`. */
export interface MigrationOptions {
  /**
   * The namespace of Carillon or MetalLB.
   * @default 'metallb-system'
   */
  readonly namespace?: string
}

/** The result of a migration. */
export interface Migration {
  /** Pools, advertisements, BGP peers with their password Secrets, and Services. */
  readonly objects: readonly Manifest[]
  /**
   * Settings that cannot be converted, each with the cause and the fix. An `error` means that an object is
   * skipped, or that a Service loses its address.
   */
  readonly notes: readonly Problem[]
}

/**
 * Converts OpenELB resources to MetalLB resources. Services keep their addresses. Pure, and never throws.
 *
 * @param objects Eips, BgpConfs, BgpPeers and Services as the API server returns them, plus the Nodes and
 * Namespaces that some notes depend on; other kinds are ignored
 */
export function migrate(objects: readonly unknown[], options: MigrationOptions = {}): Migration {
  checkKnownOptions('migrate', options, ['namespace'])
  const { namespace = 'metallb-system' } = options
  const notes = new Notes()
  const { eips, bgpConfs, bgpPeers, services, nodes, namespaces } = sortObjects(objects, notes)
  const pools = readPools(eips, notes)
  const served = readServices(services, usedAddresses(eips), notes)
  noteAbsent(eips, new Set(services.map(keyOf)), notes)
  const holders = new Map<string, number>()
  for (const { address = '' } of served) holders.set(address, (holders.get(address) ?? 0) + 1)
  const written = [
    ...writePools(pools, served, labelsOfNamespaces(namespaces), namespace, notes),
    ...writeAdvertisements(pools, namespace, notes),
    ...writePeers(bgpPeers, bgpConfs, namespace, notes),
    ...served.map(service => {
      const { address } = service
      return writeService(service, pools, address !== undefined && (holders.get(address) ?? 0) > 1, notes)
    }),
  ]
  verify(written, [...nodes, ...namespaces], notes)
  return { objects: written, notes: notes.list }
}

/** Warns about Services that hold an Eip address but are missing from the input, and so would not request it. */
function noteAbsent(eips: readonly UnknownRecord[], present: ReadonlySet<string>, notes: Notes): void {
  for (const eip of eips) {
    const absent = [...usedAddresses([eip]).keys()].filter(key => !present.has(key))
    const [first] = absent
    if (first === undefined) continue
    const which = absent.length === 1 ? first : `${first} and ${absent.length - 1} more`
    notes.on('Eip', nameOf(eip))(
      'status.used',
      `Services with addresses from this Eip are missing from the input (${which}): add them, or they may lose their addresses`,
    )
  }
}
