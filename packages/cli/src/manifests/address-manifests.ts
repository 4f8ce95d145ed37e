import type { ManifestFiles } from '@carillon/core'
import type { RoutedVip } from '@carillon/host/unstable'
import { CarillonError, canonicalAddress } from '@carillon/runtime'
import { compareText, definedFields } from '@carillon/runtime/unstable'
import { addressNames, addressResources, type BgpAnnouncing } from '@carillon/speaker/unstable'
import { dump } from 'js-yaml'

/** The flags `--address`, `--interface`, `--prefer` and `--sync-group`. */
export interface HostAddresses {
  /**
   * `192.168.1.240`, optionally with a prefix length and an interface: `192.168.1.240/24%eth0`. `dhcp` or `dhcp:web` leases
   * an IPv4 address, and `dhcp6` or `dhcp6:web` an IPv6 address.
   */
  readonly address?: readonly string[]
  /** Interfaces to announce on; absent for all. */
  readonly interface?: readonly string[]
  /** `192.168.1.240=node-a`: the preferred hosts for an address, highest priority first. */
  readonly prefer?: readonly string[]
  /** `192.168.1.1,203.0.113.2`: addresses that have one owner. */
  readonly syncGroup?: readonly string[]
}

/** A VIP of `--address` or of the configuration file. */
export interface HostVip extends RoutedVip {
  /** An IP in canonical text, or the name of a lease, such as `dhcp:web`. */
  readonly address: string
  readonly preferredNodes?: readonly string[] | undefined
  /** VIPs with the same name have one owner. */
  readonly syncGroup?: string | undefined
  readonly nodes?: readonly string[] | undefined
  /** @default true */
  readonly hasLayer2?: boolean
  /** The VIP's entry in the configuration file neither mentions layer 2 nor names an interface. */
  readonly impliesLayer2?: boolean
  /** Absent: not announced by BGP. */
  readonly bgp?: BgpAnnouncing | undefined
}

/** The manifests that `--address` generates. */
export interface AddressManifests {
  readonly vips: readonly HostVip[]
  /** Names of the DHCP leases, such as `dhcp:web`. */
  readonly leases: readonly string[]
  /** The addresses that are not leased. */
  readonly fixed: readonly string[]
  /**
   * The manifests as YAML.
   *
   * @param leased the address by lease name; leases without an address are omitted
   */
  text(leased?: ReadonlyMap<string, string>): string
}

/** The name must be a DNS label, and short enough to be part of a Service name. */
const lease = /^dhcp6?:[a-z]([-a-z0-9]{0,50}[a-z0-9])?$/
const zone = /%([^\s/%,:]{1,15})(?=$|\/)/
export const isLease = (text: string): boolean => lease.test(text)

/** The canonical form of an address or a `dhcp:` name; undefined for other text. */
function canonical(text: string): string | undefined {
  const named = /^dhcp6?$/.test(text) ? `${text}:carillon` : text
  if (isLease(named)) return named
  return canonicalAddress(text.replace(zone, '').replace(/\/\d+$/, ''))
}

/** Converts keepalived's `192.168.1.240 dev eth0`, and a label such as `%eth0:1`. Undefined for any other mistake. */
function suggestZone(text: string): string | undefined {
  const [, address, name] = /^\s*([^\s%]+)(?:%|\s(?:.*\s)?dev\s+)([^\s:/]+)/.exec(text) ?? []
  if (address === undefined) return undefined
  const suggestion = `${address}%${name}`
  return canonical(suggestion) === undefined ? undefined : suggestion
}

function addressIn(text: string): string {
  const address = canonical(text)
  if (address !== undefined) return address
  const suggestion = suggestZone(text)
  if (suggestion !== undefined)
    throw new CarillonError(
      'USAGE',
      `--address ${text}: the interface follows a "%", without a label; did you mean ${suggestion}?`,
    )
  throw new CarillonError(
    'USAGE',
    `--address ${text}: expected an address, such as 192.168.1.240, or dhcp, or dhcp:web with a name of lower-case letters and digits`,
  )
}

/** Parses a value of `--address`. Throws `USAGE`. */
export function parseVip(text: string): Pick<HostVip, 'address' | 'prefixLength' | 'interfaces'> {
  const address = addressIn(text)
  const [, name] = zone.exec(text) ?? []
  const [, digits] = /\/(\d+)$/.exec(text.replace(zone, '')) ?? []
  const isUsable = digits !== undefined && Number(digits) <= (address.includes(':') ? 128 : 32)
  return {
    address,
    ...(isUsable && { prefixLength: Number(digits) }),
    ...(name !== undefined && { interfaces: [name] }),
  }
}

/** The preferred hosts by address. */
function preferences(
  texts: readonly string[],
  addresses: readonly string[],
): ReadonlyMap<string, readonly string[]> {
  const found = new Map<string, readonly string[]>()
  for (const text of texts) {
    const refuse = (why: string): CarillonError => new CarillonError('USAGE', `--prefer ${text}: ${why}`)
    const [, first = '', names = ''] = /^([^=]+)=(.+)$/.exec(text) ?? []
    const address = canonical(first)
    if (address === undefined) throw refuse('expected an address and a host, such as 192.168.1.240=node-a')
    if (!addresses.includes(address)) throw refuse(`${address} must also be specified with --address`)
    found.set(address, [...(found.get(address) ?? []), ...names.split(',')])
  }
  return found
}

/**
 * The sync group of each address that is in one. A group is identified by its first address in text order, so that
 * hosts may list the addresses in any order.
 */
function syncGroups(
  texts: readonly string[],
  addresses: readonly string[],
  preferred: ReadonlyMap<string, readonly string[]>,
): ReadonlyMap<string, string> {
  const found = new Map<string, string>()
  for (const text of texts) {
    const refuse = (why: string): CarillonError => new CarillonError('USAGE', `--sync-group ${text}: ${why}`)
    const parts = text.split(',').map(part => canonical(part.trim()))
    const members = [...new Set(parts.flatMap(part => part ?? []))].sort()
    const [first, second] = members
    if (first === undefined || second === undefined || parts.includes(undefined))
      throw refuse('expected two or more comma-separated addresses, such as 192.168.1.1,203.0.113.2')
    for (const address of members) {
      if (!addresses.includes(address)) throw refuse(`${address} must also be specified with --address`)
      if (found.has(address)) throw refuse(`${address} is already in another sync group`)
      found.set(address, first)
    }
    if (new Set(members.flatMap(address => preferred.get(address)?.join() ?? [])).size > 1)
      throw refuse('--prefer names different hosts for these addresses; set it for one of them')
  }
  return found
}

/** A name for each address or lease. */
export function namesOf(entries: readonly string[]): readonly string[] {
  const fixed = entries.filter(entry => !isLease(entry))
  const names = addressNames(fixed)
  return entries.map(
    entry => names[fixed.indexOf(entry)] ?? entry.replace(/^dhcp:/, '').replace(/^dhcp6:/, '6-'),
  )
}

/** Generates the manifests for `--address`; undefined without that flag. Throws `USAGE`. */
export function addressManifests({
  address = [],
  interface: interfaces,
  prefer = [],
  syncGroup = [],
}: HostAddresses): AddressManifests | undefined {
  const addresses = [...new Set(address.map(addressIn))]
  if (addresses.length === 0) {
    if (interfaces) throw new CarillonError('USAGE', '--interface requires --address')
    if (prefer.length > 0) throw new CarillonError('USAGE', '--prefer requires --address')
    if (syncGroup.length > 0) throw new CarillonError('USAGE', '--sync-group requires --address')
    return undefined
  }
  const written = address.map(parseVip)
  const preferred = preferences(prefer, addresses)
  const groups = syncGroups(syncGroup, addresses, preferred)
  return manifestsOf(
    addresses.map(entry => {
      const own = written.filter(vip => vip.address === entry)
      const zones = [...new Set(own.flatMap(vip => vip.interfaces ?? []))].sort()
      return {
        address: entry,
        prefixLength: own.find(vip => vip.prefixLength !== undefined)?.prefixLength,
        interfaces: zones.length > 0 ? zones : interfaces,
        preferredNodes: preferred.get(entry),
        syncGroup: groups.get(entry),
      }
    }),
  )
}

/**
 * Generates the manifests of these VIPs. Equal VIPs get equal manifests, whether they come from flags or from a file.
 *
 * @param others further objects, such as BGPPeers
 */
export function manifestsOf(vips: readonly HostVip[], others: readonly object[] = []): AddressManifests {
  const addresses = vips.map(({ address }) => address)
  const names = namesOf(addresses)
  // The name of a sync group on the wire is its first address, so the hosts need not agree on another name.
  const groupIds = new Map<string | undefined, string>()
  for (const { address, syncGroup } of vips.toSorted((a, b) => compareText(b.address, a.address)))
    if (syncGroup !== undefined) groupIds.set(syncGroup, address)
  const text: AddressManifests['text'] = (leased = new Map()) => {
    const present = vips.flatMap((vip, i) => {
      const { interfaces, preferredNodes, nodes, bgp, hasLayer2 = true } = vip
      const address = isLease(vip.address) ? leased.get(vip.address) : vip.address
      const policy = definedFields({
        layer2: hasLayer2 ? definedFields({ interfaces }) : undefined,
        preferredNodes,
        bgp,
        nodeSelector: nodes && {
          matchExpressions: [{ key: 'kubernetes.io/hostname', operator: 'In', values: nodes.toSorted() }],
        },
      })
      const group = definedFields({ syncGroup: groupIds.get(vip.syncGroup) })
      return address === undefined ? [] : [{ address, name: names[i] ?? '', policy, ...group }]
    })
    return [...addressResources(present), ...others]
      .map(object => dump(object, { noRefs: true }))
      .join('---\n')
  }
  return { vips, leases: addresses.filter(isLease), fixed: addresses.filter(entry => !isLease(entry)), text }
}

/** Manifest text that can change at runtime. */
export interface ChangingText {
  read(): string
  watch(changed: () => void): void
}

/** Adds generated text to the manifest files, as a virtual file named `path`. */
export const withText = (files: ManifestFiles, path: string, text: ChangingText): ManifestFiles => ({
  ...files,
  read: async () => [...(await files.read()), { path, text: text.read() }],
  watch: changed => {
    text.watch(changed)
    return files.watch(changed)
  },
})
