// The rules between the settings of a host.
import { splitSelector } from '@carillon/host/unstable'
import { isLabelValue } from '@carillon/model/unstable'
import { canonicalAddress, tryParseAddress } from '@carillon/runtime'
import { nearest, redactUrl } from '@carillon/runtime/unstable'
import { fieldOfFlag, flagFields, type SettingKey } from '../config/flag-fields.ts'
import { attempt, type Mistake, suggestion } from '../config/mistake.ts'
import { looksLikeList } from '../config/shape.ts'
import { BgpAttributeCheck } from './bgp-attribute-check.ts'
import { vipChecksOf, vipHooksOf } from './checks-and-hooks.ts'
import { acceptsLocally } from './default-accept.ts'
import { runSettings } from './run-settings.ts'
import type { HostSettings, HostVip, Values } from './settings.ts'
import { servicesOf, syncGroupsOf } from './source.ts'
import { isFromDhcp } from './vip-text.ts'

type Refuse = (field: string, message: string) => void

/** A value of the file that no flag overrides. */
const written = <Key extends SettingKey>(settings: HostSettings, key: Key): Values[Key] | undefined =>
  settings.origins[key] === 'file' ? settings.values[key] : undefined

function checkEntry(vip: HostVip, { quorum, values }: HostSettings, refuse: Refuse): void {
  const { address, layer2, bgp, lease, nodes, preferredNodes } = vip
  if (layer2 === 'off' && !bgp) refuse('layer2', 'without BGP, no protocol would announce the VIP')
  if (bgp?.singleOwner && !values.rankRoutes)
    refuse('bgp.singleOwner', 'needs rankRoutes: true at the top level')
  if (bgp?.singleOwner && layer2 === 'off')
    refuse('bgp.singleOwner', 'needs the election of layer 2: remove layer2: false')
  if (bgp?.singleOwner && isFromDhcp(address))
    refuse('bgp.singleOwner', 'needs a fixed IP, not one from DHCP')
  if (lease && !quorum) refuse('lease', 'needs the field quorum, with the names of the voting hosts')
  if (lease && bgp) refuse('bgp', 'a VIP with a lease is announced only by ARP or NDP')
  if (lease && vip.strictHealthCheck === false)
    refuse('strictHealthCheck', 'the checks of a VIP with a lease are strict')
  if (lease && isFromDhcp(address)) refuse('lease', 'needs a fixed IP, not one from DHCP')
  if (vip.routes?.length && values.accept === 'none') refuse('routes', 'needs accept: local')
  if (nodes?.length === 0) refuse('nodes', 'no host could hold the VIP')
  const excluded = preferredNodes?.find(name => nodes?.includes(name) === false)
  if (excluded !== undefined) refuse('preferredNodes', `${excluded} is not in nodes`)
  for (const name of ['healthCheck', 'trackInterfaces', 'onMove', 'onRelease'] as const)
    for (const [i, text] of (vip[name] ?? []).entries())
      if (splitSelector(text)[1] !== text)
        refuse(`${name}[${i}]`, 'applies to this VIP: remove the part up to the "="')
}

/** Hosts are selected by a label that has their name as its value. */
function checkHostNames(vip: HostVip, mistakes: Mistake[]): void {
  const message =
    'expected a host name: up to 63 letters, digits, "-", "_" and ".", with a letter or digit at each end'
  for (const list of ['nodes', 'preferredNodes'] as const)
    for (const [i, name] of (vip[list] ?? []).entries())
      if (!isLabelValue(name) && !looksLikeList('host', name))
        mistakes.push({ field: `${vip.field}.${list}[${i}]`, message, isTolerated: true })
}

function whyNotOnInterface(vip: HostVip, { values }: HostSettings): string | undefined {
  if (vip.layer2 === 'off') return 'needs ARP or NDP: the kernel of every host would answer for the VIP'
  if (vip.interfaces?.length !== 1) return `needs one interface, as in ${vip.address}%eth1`
  if (vip.lease) return "cannot be combined with a lease, which does not stop the kernel's ARP replies"
  if (isFromDhcp(vip.address)) return 'needs a fixed IP, not one from DHCP'
  return acceptsLocally(values) ? undefined : 'needs accept: local'
}

/** A search for a similar name visits all names. This many searches take about a second. */
const maxSearchesAmong = (names: number): number => 1000 ** 2 / names

function checkSyncGroups(vips: readonly HostVip[], mistakes: Mistake[]): void {
  const groups = syncGroupsOf(vips)
  let searches = 0
  for (const [name, members] of groups) {
    const [only] = members
    if (only && members.length === 1 && searches < maxSearchesAmong(groups.size)) {
      searches++
      checkGroupName(name, only, groups.keys(), mistakes)
    }
    checkGroupPreference(members, mistakes)
  }
}

/**
 * A group with one VIP is a typo if another group has a similar name. Otherwise it is only a warning, because the last VIP of a group
 * keeps its owner by keeping the name.
 */
function checkGroupName(name: string, only: HostVip, names: Iterable<string>, mistakes: Mistake[]): void {
  const others = [...names].filter(other => other !== name)
  const similar = nearest(name, others)
  if (similar === undefined) return
  const message = `no other VIP is in this group${suggestion(similar)}`
  mistakes.push({ field: `${only.field}.syncGroup`, message })
}

function checkGroupPreference(members: readonly HostVip[], mistakes: Mistake[]): void {
  const first = members.find(member => member.preferredNodes)
  for (const { field, preferredNodes } of members) {
    if (!preferredNodes || String(first?.preferredNodes) === String(preferredNodes)) continue
    const message = `differs from that of ${first?.address} in the same sync group; set it for one of them`
    mistakes.push({ field: `${field}.preferredNodes`, message })
  }
}

/** The IPs that belong to a host or a router, each with the field that has it. */
function takenAddresses(settings: HostSettings): ReadonlyMap<string, string> {
  const taken = new Map<string, string>()
  for (const key of ['gossipJoin', 'gossipBind', 'gossipAdvertise'] as const)
    for (const text of [written(settings, key) ?? []].flat()) {
      const host = text.replace(/^[^/]*\//, '')
      const address = canonicalAddress(host) ?? canonicalAddress(host.replace(/^\[|\]?(?::\d+)?$/g, ''))
      if (address !== undefined) taken.set(address, fieldOfFlag[key])
    }
  for (const { address } of settings.routers ?? []) if (address !== undefined) taken.set(address, 'bgp.peers')
  return taken
}

function checkVips(vips: readonly HostVip[], settings: HostSettings, mistakes: Mistake[]): void {
  const taken = takenAddresses(settings)
  const attributes = new BgpAttributeCheck(settings)
  const firstFields = new Map<string, string | undefined>()
  for (const vip of vips) {
    const { address, field } = vip
    const refuse: Refuse = (inner, message) => mistakes.push({ field: `${field}.${inner}`, message })
    const count = mistakes.length
    checkEntry(vip, settings, refuse)
    // A text with a prefix would be reported twice.
    if (mistakes.length === count) {
      attempt(mistakes, () => vipChecksOf(vip, settings.values))
      attempt(mistakes, () => vipHooksOf(vip, 'onMove'))
      attempt(mistakes, () => vipHooksOf(vip, 'onRelease'))
    }
    checkHostNames(vip, mistakes)
    attributes.check(vip, refuse)
    const obstacle = vip.onInterface ? whyNotOnInterface(vip, settings) : undefined
    if (obstacle) refuse('onInterface', obstacle)
    if (firstFields.has(address)) refuse('address', `${address} is in ${firstFields.get(address)} too`)
    else firstFields.set(address, field)
    if (taken.has(address)) {
      const message = `${address} is in ${taken.get(address)} too: a VIP must be an IP that no host has of its own`
      mistakes.push({ field: `${field}.address`, message, isTolerated: true })
    }
  }
  checkSyncGroups(vips, mistakes)
}

/** Checks and hooks at the top level must guard something. */
function checkSelectors(settings: HostSettings, refuse: Refuse): void {
  const services = servicesOf(settings.vips ?? [])
  const serviceKeys = new Set(services.values())
  let searches = 0
  const similarTo = (address: string): string | undefined => {
    searches++
    return searches <= maxSearchesAmong(services.size) ? nearest(address, services.keys()) : undefined
  }
  for (const key of ['check', 'onMove', 'onRelease'] as const)
    for (const [i, text] of (written(settings, key) ?? []).entries()) {
      const [{ address, service }] = splitSelector(text)
      const field = `${fieldOfFlag[key]}[${i}]`
      const message = 'matches no VIP of addresses'
      if (address !== undefined && !services.has(address))
        refuse(field, `${address} ${message}${suggestion(similarTo(address))}`)
      else if (service !== undefined && !serviceKeys.has(service))
        refuse(field, `${service.replace(/^default\//, '')} ${message}`)
      else if (services.size === 0) refuse(field, `it ${message}`)
    }
}

function checkQuorum(settings: HostSettings, refuse: Refuse): void {
  const { voters } = settings.quorum ?? {}
  if (!voters) return
  if (voters.length === 0 || new Set(voters).size < voters.length)
    refuse('quorum', 'expected distinct host names')
  for (const [i, voter] of voters.entries())
    if (tryParseAddress(voter)) refuse(`quorum[${i}]`, 'expected the name of a host, not its IP')
  if (!settings.vips?.some(({ lease }) => lease)) return
  if (written(settings, 'check') && !settings.values.checkStrict)
    refuse(
      'healthCheck',
      'also guards a VIP with a lease: set strictHealthCheck, or move the check to the other VIPs',
    )
  if (!acceptsLocally(settings.values)) refuse('accept', 'a VIP with a lease needs local')
  if (written(settings, 'vrrp')) refuse('vrrp', 'cannot be combined with a lease')
}

/**
 * Appends the mistakes in fields. Throws `USAGE` for a mistake in a flag.
 *
 * @param hasManifests manifests may have further VIPs, which only the running speaker knows
 */
export function validate(settings: HostSettings, hasManifests: boolean, mistakes: Mistake[]): void {
  const refuse: Refuse = (field, message) => mistakes.push({ field, message })
  const isListed = settings.origins.vips === 'file'
  if (isListed) checkVips(settings.vips ?? [], settings, mistakes)
  checkQuorum(settings, refuse)

  const indexOf = (field: string, value: unknown): number => {
    const [key] = flagFields.find(([, path]) => path === field) ?? []
    const list = key && settings.values[key]
    return Array.isArray(list) ? list.findIndex(item => item === value || redactUrl(item) === value) : -1
  }
  // The parsers check the values. Those of the VIPs have run above, for all hosts.
  attempt(mistakes, () => runSettings({ ...settings, vips: undefined }), indexOf)

  const knowsAllVips = !hasManifests && settings.origins.vips !== 'flag'
  if (knowsAllVips && mistakes.every(({ isTolerated }) => isTolerated)) checkSelectors(settings, refuse)
}
