import { CarillonError } from '@carillon/runtime'
import type { FlagOrigins } from '../command-line/command.ts'
import type { RunOptions } from '../command-line/flags/run.ts'
import { flagFields } from '../config/flag-fields.ts'
import type { HostVip, PartialSettings } from './settings.ts'
import { canonical, parseVip } from './vip-text.ts'

type HostAddresses = Pick<RunOptions, 'address' | 'interface' | 'prefer' | 'syncGroup'>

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

/** The VIPs of `--address`; undefined without that flag. Throws `USAGE`. */
export function vipsOfFlags({
  address = [],
  interface: interfaces,
  prefer = [],
  syncGroup = [],
}: HostAddresses): readonly HostVip[] | undefined {
  const written = address.map(text => parseVip('--address', text))
  const addresses = [...new Set(written.map(vip => vip.address))]
  if (addresses.length === 0) {
    if (interfaces) throw new CarillonError('USAGE', '--interface requires --address')
    if (prefer.length > 0) throw new CarillonError('USAGE', '--prefer requires --address')
    if (syncGroup.length > 0) throw new CarillonError('USAGE', '--sync-group requires --address')
    return undefined
  }
  const preferred = preferences(prefer, addresses)
  const groups = syncGroups(syncGroup, addresses, preferred)
  return addresses.map(entry => {
    const own = written.filter(vip => vip.address === entry)
    const zones = [...new Set(own.flatMap(vip => vip.interfaces ?? []))].sort()
    return {
      address: entry,
      prefixLength: own.find(vip => vip.prefixLength !== undefined)?.prefixLength,
      interfaces: zones.length > 0 ? zones : interfaces,
      preferredNodes: preferred.get(entry),
      syncGroup: groups.get(entry),
    }
  })
}

/** Reads the flags that the user has given, whatever their values. Throws `USAGE`. */
export function fromFlags(flags: RunOptions, origins: FlagOrigins): PartialSettings {
  const given = flagFields.filter(([key]) => origins.has(key) && key !== 'manifests')
  const values = Object.fromEntries(given.map(([key]) => [key, flags[key]]))
  // Paths are also given without a flag.
  const { manifests } = flags
  return {
    values: { ...values, ...(manifests.length > 0 && { manifests }) },
    vips: vipsOfFlags(flags),
    dhcpInterface: flags.interface?.[0],
  }
}
