// Turns `addresses` and `bgp` of a configuration file into VIPs, checks and hooks, and finds the mistakes between fields.
import { parseHook } from '@carillon/host'
import { parseChecks } from '@carillon/host/checks'
import { parseReleaseHook, splitSelector, trackInterface } from '@carillon/host/unstable'
import { CarillonError, familyOf, formatAddress, maskAddress, tryParseAddress } from '@carillon/runtime'
import { definedFields, nearest } from '@carillon/runtime/unstable'
import { addressNames, configErrors, routerResources } from '@carillon/speaker/unstable'
import { loadAll } from 'js-yaml'
import { type HostVip, isLease, manifestsOf, namesOf, parseVip } from '../manifests/address-manifests.ts'
import { type AddressEntry, type ConfigDocument, defaultLeaseMs } from './config-shape.ts'
import { valueAt } from './flag-fields.ts'
import type { Mistake } from './shape.ts'
import type { QuorumSettings } from './voter.ts'

/** A VIP of the file. Its checks and hooks are written as for the flags, with the prefix that selects the VIP. */
export interface ConfigVip extends HostVip {
  readonly selector: string
  readonly checks: readonly string[]
  readonly isStrict: boolean | undefined
  readonly needsLease: boolean
  readonly trackedInterfaces: readonly string[]
  readonly onMove: readonly string[]
  readonly onRelease: readonly string[]
}

/** What a file has that no flag can express. */
export interface ConfigVips {
  /** Undefined if the file has no `addresses`. */
  readonly vips: readonly ConfigVip[] | undefined
  readonly quorum?: QuorumSettings | undefined
  /** BGPPeers and BFDProfiles. */
  readonly routers: readonly object[]
  /** As for `--bgp-password-file`. */
  readonly passwordFiles: readonly string[]
}

/** Runs a parser of flags. Its error becomes a mistake in `field`, without the flag and its value. */
function attempt<T>(field: string, mistakes: Mistake[], parse: () => T): T | undefined {
  try {
    return parse()
  } catch (error) {
    if (!(error instanceof CarillonError)) throw error
    mistakes.push({ field, message: error.message.replace(/^--[a-z-]+ .*?: /s, '') })
    return undefined
  }
}

function readRoute(
  route: NonNullable<AddressEntry['routes']>[number],
  vip: Pick<HostVip, 'address' | 'interfaces'>,
  refuse: (field: string, message: string) => void,
): NonNullable<HostVip['routes']>[number] {
  const size = familyOf(vip.address) === 4 ? 4 : 16
  const [address = '', length = 8 * size] =
    route.to === 'default' ? [size === 4 ? '0.0.0.0' : '::', 0] : route.to.split('/')
  const bytes = tryParseAddress(address)
  const isPrefix = bytes?.length === size && /^\d+$/.test(String(length)) && Number(length) <= 8 * size
  const to = isPrefix ? `${formatAddress(maskAddress(bytes, Number(length)))}/${length}` : ''
  if (!isPrefix) refuse('.to', `expected default, or an IPv${familyOf(vip.address)} prefix`)
  else if (!to.startsWith(`${formatAddress(bytes)}/`)) refuse('.to', `has host bits; did you mean ${to}?`)
  if (route.via !== undefined && tryParseAddress(route.via)?.length !== size)
    refuse('.via', `expected an IPv${familyOf(vip.address)} address`)
  const [onlyInterface] = vip.interfaces?.length === 1 ? vip.interfaces : []
  // A gateway in another network than the VIP's has its own interface.
  const needsInterface = route.via === undefined || route.via.startsWith('fe80:')
  const name = route.interface ?? (needsInterface ? onlyInterface : undefined)
  if (needsInterface && name === undefined)
    refuse('', route.via === undefined ? 'needs via or interface' : 'a link-local gateway needs an interface')
  return { ...route, to, interface: name }
}

function readEntry(
  entry: AddressEntry,
  path: string,
  hasRouters: boolean,
  mistakes: Mistake[],
): HostVip | undefined {
  const refuse = (field: string, message: string): void =>
    void mistakes.push({ field: `${path}${field}`, message })
  const parsed = attempt(`${path}.address`, mistakes, () => parseVip(entry.address))
  if (!parsed) return undefined
  const {
    layer2 = {},
    bgp = hasRouters && !entry.lease,
    nodes,
    preferredNodes,
    syncGroup,
    routes = [],
  } = entry
  const named = layer2 ? layer2.interfaces : undefined
  const vip = { ...parsed, interfaces: parsed.interfaces ?? named }
  if (entry.address.includes('/') && parsed.prefixLength === undefined)
    refuse('.address', 'the prefix length is too large')
  if (parsed.interfaces && named)
    refuse('.layer2.interfaces', 'the address names an interface too: keep one of them')
  if (bgp && !hasRouters) refuse('.bgp', 'the file has no bgp.peers')
  if (!layer2 && !bgp) refuse('.layer2', 'without BGP, no protocol would announce the VIP')
  if (entry.lease && bgp) refuse('.bgp', 'a VIP with a lease is announced only by ARP or NDP')
  if (entry.lease && entry.strictHealthCheck === false)
    refuse('.strictHealthCheck', 'the checks of a VIP with a lease are strict')
  if (entry.lease && isLease(vip.address)) refuse('.lease', 'needs a fixed IP, not one from DHCP')
  if (nodes?.length === 0) refuse('.nodes', 'no host could hold the VIP')
  if (routes.length > 0 && isLease(vip.address)) refuse('.routes', 'a VIP from DHCP can have no routes')
  const excluded = preferredNodes?.find(name => nodes?.includes(name) === false)
  if (excluded !== undefined) refuse('.preferredNodes', `${excluded} is not in nodes`)
  const lists = [
    ['healthCheck', parseChecks],
    ['trackInterfaces', trackInterface],
    ['onMove', parseHook],
    ['onRelease', parseReleaseHook],
  ] as const
  for (const [name, parse] of lists)
    for (const [i, text] of (entry[name] ?? []).entries()) {
      if (splitSelector(text)[1] !== text)
        refuse(`.${name}[${i}]`, 'applies to this VIP: remove the part up to the "="')
      else attempt(`${path}.${name}[${i}]`, mistakes, () => parse(text))
    }
  return {
    ...vip,
    nodes,
    preferredNodes,
    syncGroup,
    hasLayer2: layer2 !== false,
    impliesLayer2: entry.layer2 === undefined && vip.interfaces === undefined,
    bgp: bgp === true ? {} : bgp || undefined,
    routes: isLease(vip.address)
      ? []
      : routes.map((route, i) =>
          readRoute(route, vip, (field, message) => refuse(`.routes[${i}]${field}`, message)),
        ),
  }
}

function checkList(vips: readonly HostVip[], mistakes: Mistake[]): void {
  const firstIndex = new Map<string, number>()
  const groups = new Map<string, HostVip[]>()
  for (const vip of vips)
    if (vip.syncGroup !== undefined) groups.set(vip.syncGroup, [...(groups.get(vip.syncGroup) ?? []), vip])
  for (const [i, { address, syncGroup, preferredNodes }] of vips.entries()) {
    const refuse = (field: string, message: string): void =>
      void mistakes.push({ field: `addresses[${i}].${field}`, message })
    if (firstIndex.has(address))
      refuse('address', `${address} is in addresses[${firstIndex.get(address)}] too`)
    else firstIndex.set(address, i)
    const members = groups.get(syncGroup ?? '') ?? []
    const similar =
      syncGroup &&
      nearest(
        syncGroup,
        [...groups.keys()].filter(name => name !== syncGroup),
      )
    if (members.length === 1)
      refuse('syncGroup', `no other VIP is in this group${similar ? `; did you mean ${similar}?` : ''}`)
    const first = members.find(member => member.preferredNodes)
    if (preferredNodes && first && String(first.preferredNodes) !== String(preferredNodes))
      refuse(
        'preferredNodes',
        `differs from that of ${first.address} in the same sync group; set it for one of them`,
      )
  }
}

function readRouters({ bgp = {} }: ConfigDocument, mistakes: Mistake[]): Omit<ConfigVips, 'vips'> {
  const { asn, peers = [] } = bgp
  try {
    const routers = routerResources(
      asn,
      peers.map(({ passwordFile, ...peer }) => peer),
    )
    const passwordFiles = peers.flatMap(({ address, passwordFile, name }) =>
      passwordFile === undefined
        ? []
        : `${name ?? `peer-${addressNames([parseVip(address).address])[0]}`}=${passwordFile}`,
    )
    return { routers, passwordFiles }
  } catch (error) {
    if (!(error instanceof CarillonError)) throw error
    mistakes.push({ field: `bgp.${error.details.field}`, message: error.message.replace(/^bgp: .*?: /, '') })
    return { routers: [], passwordFiles: [] }
  }
}

/** The rules of MetalLB's resources apply to the BGP attributes of a VIP too. */
function checkAttributes(vips: readonly HostVip[], routers: readonly object[], mistakes: Mistake[]): void {
  const names = routers.map(router => String(valueAt(router, 'metadata.name')))
  for (const [i, vip] of vips.entries()) {
    if (Object.keys(vip.bgp ?? {}).length === 0 || isLease(vip.address)) continue
    const unknown = vip.bgp?.peers?.find(name => !names.includes(name))
    const similar = unknown && nearest(unknown, names)
    const [error] = configErrors(loadAll(manifestsOf([vip], routers).text()) as object[])
    if (unknown !== undefined)
      mistakes.push({
        field: `addresses[${i}].bgp.peers`,
        message: `no router is named ${unknown}${similar ? `; did you mean ${similar}?` : ''}`,
      })
    else if (error)
      mistakes.push({
        field: `addresses[${i}].bgp.${error.field.replace(/^spec\./, '')}`,
        message: error.message,
      })
  }
}

/** Checks and hooks at the top level must guard something. With manifests, only the running speaker can tell. */
export function checkSelectors(
  document: ConfigDocument,
  vips: readonly HostVip[],
  mistakes: Mistake[],
): void {
  const addresses = vips.map(({ address }) => address)
  const services = namesOf(addresses).map(name => `default/address-${name}`)
  for (const name of ['healthCheck', 'onMove', 'onRelease'])
    for (const [i, text] of ((valueAt(document, name) ?? []) as readonly string[]).entries()) {
      const [{ address, service }] = splitSelector(text)
      const isMatched = address
        ? addresses.includes(address)
        : service
          ? services.includes(service)
          : vips.length > 0
      if (isMatched) continue
      const similar = address && nearest(address, addresses)
      const message = `${address ?? service?.replace(/^default\//, '') ?? 'it'} matches no VIP of addresses${similar ? `; did you mean ${similar}?` : ''}`
      mistakes.push({ field: `${name}[${i}]`, message })
    }
}

function readQuorum(document: ConfigDocument, mistakes: Mistake[]): QuorumSettings | undefined {
  const { quorum: voters, quorumLeaseMs, addresses = [] } = document
  const refuse = (field: string, message: string): void => void mistakes.push({ field, message })
  const leased = addresses.findIndex(({ lease }) => lease)
  const needsVoters = 'needs the field quorum, with the names of the voting hosts'
  if (!voters && leased >= 0) refuse(`addresses[${leased}].lease`, needsVoters)
  else if (!voters && quorumLeaseMs !== undefined) refuse('quorumLeaseMs', needsVoters)
  if (!voters) return undefined
  if (voters.length === 0 || new Set(voters).size < voters.length)
    refuse('quorum', 'expected distinct host names')
  for (const [i, voter] of voters.entries())
    if (tryParseAddress(voter)) refuse(`quorum[${i}]`, 'expected the name of a host, not its IP')
  if (leased >= 0 && valueAt(document, 'healthCheck') && !valueAt(document, 'strictHealthCheck'))
    refuse(
      'healthCheck',
      'also guards a VIP with a lease: set strictHealthCheck, or move the check to the other VIPs',
    )
  if (leased >= 0 && valueAt(document, 'accept') === 'forward')
    refuse('accept', 'a VIP with a lease needs local')
  if (leased >= 0 && valueAt(document, 'vrrp.virtualRouterIds'))
    refuse('vrrp', 'cannot be combined with a lease')
  return { voters, leaseMs: quorumLeaseMs ?? defaultLeaseMs }
}

/** The result is complete only if there is no mistake. */
export function readVips(document: ConfigDocument, mistakes: Mistake[]): ConfigVips {
  const { addresses: entries, bgp } = document
  const common = { ...readRouters(document, mistakes), quorum: readQuorum(document, mistakes) }
  if (!entries) return { vips: undefined, ...common }
  const hasRouters = (bgp?.peers?.length ?? 0) > 0
  const vips = entries.flatMap((entry, i) => readEntry(entry, `addresses[${i}]`, hasRouters, mistakes) ?? [])
  // The later checks identify an entry by its position.
  if (vips.length < entries.length) return { vips: [], ...common }
  checkList(vips, mistakes)
  if (common.routers.length > 0) checkAttributes(vips, common.routers, mistakes)
  const names = namesOf(vips.map(({ address }) => address))
  const complete = vips.map((vip, i): ConfigVip => {
    const {
      healthCheck = [],
      strictHealthCheck,
      lease = false,
      trackInterfaces = [],
      onMove = [],
      onRelease = [],
    } = entries[i] as AddressEntry
    // The IP of a lease is not known yet.
    const selector = isLease(vip.address) ? `address-${names[i]}` : vip.address
    const selected = (texts: readonly string[]): readonly string[] => texts.map(text => `${selector}=${text}`)
    return {
      ...vip,
      selector,
      checks: selected(healthCheck),
      isStrict: lease || strictHealthCheck,
      needsLease: lease,
      trackedInterfaces: trackInterfaces,
      onMove: selected(onMove),
      onRelease: selected(onRelease),
    }
  })
  return { vips: complete, ...common }
}

/** The entry of the file for a VIP of the flags. */
export const entryOf = ({
  address,
  prefixLength,
  interfaces,
  preferredNodes,
  syncGroup,
}: HostVip): AddressEntry => ({
  address: prefixLength === undefined ? address : `${address}/${prefixLength}`,
  ...definedFields({ layer2: interfaces && { interfaces }, preferredNodes, syncGroup }),
})
