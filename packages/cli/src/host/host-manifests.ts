import { manifestsOnDisk } from '@carillon/core'
import { locate } from '@carillon/core/unstable'
import type { PlanDocument, Problem } from '@carillon/model'
import { type Examined, examine, hostOf } from '@carillon/model/unstable'
import { canonicalAddress } from '@carillon/runtime'
import { definedFields } from '@carillon/runtime/unstable'
import { type Manifests, readManifests } from '../commands/manifests.ts'
import { planOf } from '../commands/plan.ts'
import { Printer } from '../terminal.ts'
import { acceptsLocally } from './default-accept.ts'
import { ServiceLimit } from './service-limit.ts'
import type { HostSettings } from './settings.ts'
import { objectsOf } from './source.ts'
import { withinLimits } from './vip-limits.ts'

/** The Debian package always names a directory of manifests, so an empty one deserves no warning. */
const silent = new Printer({ print() {}, warn() {}, colour: false })

/** Reads the manifests of a host once. Throws `SOURCE_UNREADABLE`, as the start of its speaker would. */
export const manifestsOf = ({ values: { manifests, recursive } }: HostSettings): Promise<Manifests> =>
  readManifests({ manifests, recursive, standalone: true }, silent)

/** An error for each Service from which hosts withhold an IP, because it does not request that IP. */
export const refusedServices = ({ services }: PlanDocument): readonly Problem[] =>
  services.flatMap(({ namespace, name, reason }): Problem | [] => {
    if (reason?.code !== 'AddressNotRequested') return []
    const { message } = reason
    return { severity: 'error', kind: 'Service', namespace, name, field: '', message, code: 'badValue' }
  })

/**
 * The refused Services of a host, with the IPs that its speaker would assign: not those of its other VIPs, or of its peers.
 * Throws `SOURCE_UNREADABLE`.
 */
export async function refusedServicesOf(settings: HostSettings): Promise<readonly Problem[]> {
  const { manifests, recursive, lbClass } = settings.values
  const files = await manifestsOnDisk(manifests, { recursive }).read()
  const generated = { path: 'addresses', text: '', objects: objectsOf(withinLimits(settings).settings) }
  const { snapshot } = await readManifests({ manifests, standalone: true }, silent, [...files, generated])
  const choices = { standalone: true, ignoreExcludeLb: false, brief: true, ...definedFields({ lbClass }) }
  const planned = planOf(snapshot, choices, withPeers(examine(snapshot), settings.values.gossipJoin))
  const pastLimit = acceptsLocally(settings.values) ? new ServiceLimit(lbClass).admit(snapshot).refusals : []
  return locate([...refusedServices(planned), ...pastLimit], files)
}

/** Speakers assign no member's IP. */
export function withPeers(examined: Examined, peers: readonly string[] = []): Examined {
  const addresses = peers.flatMap(peer => canonicalAddress(hostOf(peer)) ?? [])
  const ofPeers = addresses.map(address => [address, address] as const)
  return { ...examined, nodeAddresses: new Map([...ofPeers, ...examined.nodeAddresses]) }
}
