import {
  checksOf,
  isCheckUrl,
  selects,
  selfCheckMessage,
  splitSelector,
  urlAddressOf,
  type VipSelector,
} from '@carillon/host/unstable'
import { fieldOfFlag } from '../config/flag-fields.ts'
import { attempt, type Mistake } from '../config/mistake.ts'
import { isFlag, settingError } from '../setting-error.ts'
import type { HostSettings, HostVip } from './settings.ts'
import { selectorOf, servicesOf, syncGroupsOf } from './source.ts'

type WrittenCheck = readonly [field: string, selector: VipSelector, target: string]

function* writtenChecks({ vips = [], values, origins }: HostSettings): Iterable<WrittenCheck> {
  for (const [i, text] of (values.check ?? []).entries())
    yield [origins.check === 'file' ? `${fieldOfFlag.check}[${i}]` : '--check', ...splitSelector(text)]
  for (const vip of vips)
    for (const [i, text] of (vip.healthCheck ?? []).entries())
      yield [`${vip.field}.healthCheck[${i}]`, selectorOf(vip), text]
}

const loopback = /\b(?:127\.0\.0\.1|localhost)\b|\[::1\]/

/** The IPs in a command or a probe file. An invalid check has none; `validate` reports it. */
function mentionedBy([field, selector, target]: WrittenCheck): readonly string[] {
  // A check that connects to this host can still name the VIP, for example in a Host header.
  if (isCheckUrl(target) || isFlag(field) || loopback.test(target)) return []

  const checks = attempt([], () =>
    checksOf(target, { selector, refuse: why => settingError(field, '', why) }),
  )
  return checks?.flatMap(({ targets = [] }) => targets) ?? []
}

const hostOf = ([, , target]: WrittenCheck): readonly string[] => [urlAddressOf(target) ?? []].flat()

/**
 * Finds the checks that connect to a layer 2 VIP whose owner they decide. A failed host passes such a check through the new owner, and
 * takes the VIP back. A VIP with BGP is exempt, because each host keeps it on lo for the check.
 *
 * @param how `asHost`: the VIP is the host of a URL. `mentioned`: it occurs in a command or a probe file.
 */
export function* selfChecks(settings: HostSettings, how: 'asHost' | 'mentioned'): Iterable<Mistake> {
  const targetsOf = how === 'asHost' ? hostOf : mentionedBy
  const { vips = [] } = settings
  const layer2Vips = new Map(vips.filter(({ bgp }) => !bgp).map(vip => [vip.address, vip]))
  const services = servicesOf(vips)
  const groups = syncGroupsOf(vips)
  const groupOf = ({ syncGroup = '' }: HostVip): readonly HostVip[] => groups.get(syncGroup) ?? []

  for (const check of writtenChecks(settings)) {
    const [field, selector] = check
    const isGuarded = ({ address }: HostVip): boolean =>
      selects(selector, { address, services: [services.get(address) ?? ''] })
    const vip = targetsOf(check)
      .flatMap(address => layer2Vips.get(address) ?? [])
      .find(target => isGuarded(target) || groupOf(target).some(isGuarded))
    if (vip) yield { field, message: selfCheckMessage(vip.address) }
  }
}
