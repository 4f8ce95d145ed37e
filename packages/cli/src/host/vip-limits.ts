// Refuses the VIPs of a host's file or flags that are past a limit.
import type { Problem } from '@carillon/model'
import { ipv6LimitMessage, maxLocalIpv6Vips } from '@carillon/model/unstable'
import { type Config, configProblem } from '../config/read-config.ts'
import { acceptsLocally } from './default-accept.ts'
import type { HostSettings, HostVip } from './settings.ts'
import { isFromDhcp } from './vip-text.ts'

/** Each leased VIP has its own lease and fence. With many more, a busy host renews its leases too late. */
const maxLeasedVips = 100

interface Limit {
  readonly max: number
  /** The field of an entry at which a refusal is located. */
  readonly field: keyof HostVip
  readonly message: string
  counts(vip: HostVip): boolean
}

const leaseLimit: Limit = {
  max: maxLeasedVips,
  field: 'lease',
  message: `at most ${maxLeasedVips} VIPs can have a lease: split the VIPs among several groups of hosts`,
  counts: ({ lease }) => lease === true,
}

const ipv6Limit: Limit = {
  max: maxLocalIpv6Vips,
  field: 'address',
  message: ipv6LimitMessage,
  counts: ({ address }) => (isFromDhcp(address) ? address.startsWith('dhcp6:') : address.includes(':')),
}

/** The VIPs that count towards a limit. */
class Quota {
  readonly limit: Limit
  readonly #addresses = new Set<string>()

  constructor(limit: Limit) {
    this.limit = limit
  }

  refuses(vip: HostVip): boolean {
    if (!this.limit.counts(vip) || this.#addresses.has(vip.address)) return false
    return this.#addresses.size >= this.limit.max
  }

  add(vip: HostVip): void {
    if (this.limit.counts(vip)) this.#addresses.add(vip.address)
  }
}

/** The result of `withinLimits`. */
export interface LimitedSettings {
  readonly settings: HostSettings
  /** An error for each entry past a limit. */
  readonly refusals: readonly Problem[]
}

function refusalOf(vip: HostVip, { field, message }: Limit, placeOf: Config['placeOf']): Problem {
  const text = `${vip.address} is refused, because ${message}`
  if (vip.field === undefined) return configProblem('error', '--address', text)
  const path = `${vip.field}.${field}`
  return { ...configProblem('error', path, text), ...(placeOf && { place: placeOf(path) }) }
}

/**
 * Admits the VIPs in the order of the list.
 *
 * @param running the VIPs of the running node, in a reload; they are admitted first, and keep their entry if its edit is refused
 */
export function withinLimits(
  settings: HostSettings,
  placeOf?: Config['placeOf'],
  running: readonly HostVip[] = [],
): LimitedSettings {
  if (!settings.vips) return { settings, refusals: [] }
  const limits = acceptsLocally(settings.values) ? [leaseLimit, ipv6Limit] : [leaseLimit]
  const quotas = limits.map(limit => new Quota(limit))
  const runningEntries = new Map(running.map(vip => [vip.address, vip]))
  for (const vip of settings.vips) {
    const before = runningEntries.get(vip.address)
    for (const quota of quotas) if (before && quota.limit.counts(before)) quota.add(vip)
  }

  const vips: HostVip[] = []
  const refusals: Problem[] = []
  for (const vip of settings.vips) {
    const full = quotas.find(quota => quota.refuses(vip))
    if (full) refusals.push(refusalOf(vip, full.limit, placeOf))
    const admitted = full ? runningEntries.get(vip.address) : vip
    if (!admitted) continue
    for (const quota of quotas) quota.add(admitted)
    vips.push(admitted)
  }
  return { settings: { ...settings, vips }, refusals }
}
