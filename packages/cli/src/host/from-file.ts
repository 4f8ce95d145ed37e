// Reads a configuration file of the right shape. The rules between its settings are in validate.ts.
import {
  CarillonError,
  canonicalAddress,
  familyOf,
  formatAddress,
  maskAddress,
  tryParseAddress,
} from '@carillon/runtime'
import { peerNameOf, routerResources } from '@carillon/speaker/unstable'
import { type AddressEntry, type ConfigDocument, defaultLeaseMs } from '../config/config-shape.ts'
import { flagFields, isSwitch, valueAt } from '../config/flag-fields.ts'
import { attempt, type Mistake } from '../config/mistake.ts'
import type { HostVip, PartialSettings } from './settings.ts'
import { isFromDhcp, parseVip } from './vip-text.ts'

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

function layer2Of(
  { layer2 }: AddressEntry,
  interfaces: HostVip['interfaces'],
): NonNullable<HostVip['layer2']> {
  if (layer2 === false) return 'off'
  return layer2 === undefined && interfaces === undefined ? 'implied' : 'requested'
}

function readEntry(
  entry: AddressEntry,
  field: string,
  hasRouters: boolean,
  mistakes: Mistake[],
): HostVip | undefined {
  const refuse = (inner: string, message: string): void =>
    void mistakes.push({ field: field + inner, message })
  const { address, layer2, bgp = hasRouters && !entry.lease, routes = [], ...rest } = entry
  const parsed = attempt(mistakes, () => parseVip(`${field}.address`, address))
  if (!parsed) return undefined

  const named = layer2 ? layer2.interfaces : undefined
  const vip = { ...parsed, interfaces: parsed.interfaces ?? named }
  if (address.includes('/') && parsed.prefixLength === undefined)
    refuse('.address', 'the prefix length is too large')
  if (parsed.interfaces && named)
    refuse('.layer2.interfaces', 'the address names an interface too: keep one of them')
  if (bgp && !hasRouters) refuse('.bgp', 'the file has no bgp.peers')
  if (routes.length > 0 && isFromDhcp(vip.address)) refuse('.routes', 'a VIP from DHCP can have no routes')
  return {
    ...rest,
    ...vip,
    field,
    layer2: layer2Of(entry, vip.interfaces),
    bgp: bgp === true ? {} : bgp || undefined,
    isBgpImplied: bgp === true && entry.bgp === undefined && layer2 === undefined,
    routes: (isFromDhcp(vip.address) ? [] : routes).map((route, i) =>
      readRoute(route, vip, (inner, message) => refuse(`.routes[${i}]${inner}`, message)),
    ),
  }
}

function readRouters({ bgp = {} }: ConfigDocument, mistakes: Mistake[]): Omit<PartialSettings, 'values'> {
  const { asn, peers = [] } = bgp
  try {
    const routerObjects = routerResources(
      asn,
      peers.map(({ passwordFile, ...peer }) => peer),
    )
    const routers = peers.map(peer => ({
      name: peerNameOf(peer),
      address: canonicalAddress(peer.address ?? ''),
      nodes: peer.nodes,
    }))
    const passwordFiles = peers.flatMap(peer =>
      peer.passwordFile === undefined ? [] : { peer: peerNameOf(peer), path: peer.passwordFile },
    )
    return { routers, routerObjects, passwordFiles }
  } catch (error) {
    if (!(error instanceof CarillonError)) throw error
    // The selectors are generated from `nodes`.
    const field = `bgp.${error.details.field}`.replace(/\.nodeSelectors\b.*/, '.nodes')
    mistakes.push({ field, message: String(error.details.reason) })
    return {}
  }
}

function readValues(document: ConfigDocument): PartialSettings['values'] {
  const values: Record<string, unknown> = {}
  for (const [key, path] of flagFields) {
    const value = valueAt(document, path)
    if (value === undefined) continue
    if (isSwitch(key)) values[key] = value ? 'on' : 'off'
    else values[key] = value
  }
  return values
}

/** An entry that cannot be read is omitted. */
export function fromFile(document: ConfigDocument, mistakes: Mistake[]): PartialSettings {
  const { addresses, bgp, quorum: voters, quorumLeaseMs } = document
  const hasRouters = (bgp?.peers?.length ?? 0) > 0
  if (!voters && quorumLeaseMs !== undefined)
    mistakes.push({
      field: 'quorumLeaseMs',
      message: 'needs the field quorum, with the names of the voting hosts',
    })
  return {
    ...readRouters(document, mistakes),
    values: readValues(document),
    vips: addresses?.flatMap((entry, i) => readEntry(entry, `addresses[${i}]`, hasRouters, mistakes) ?? []),
    quorum: voters && { voters, leaseMs: quorumLeaseMs ?? defaultLeaseMs },
  }
}
