import { hostname } from 'node:os'
import type { Check } from '@carillon/host'
import { clientCertificate } from '@carillon/host/checks'
import {
  checksOf,
  hookOf,
  type Notifiers,
  splitSelector,
  trackInterface,
  type VipSelector,
} from '@carillon/host/unstable'
import type { CarillonError } from '@carillon/runtime'
import { definedFields, redactUrl } from '@carillon/runtime/unstable'
import { conflictError, settingError } from '../setting-error.ts'
import { type HostSettings, type HostVip, nameOf, type Values } from './settings.ts'
import { selectorOf } from './source.ts'
import { isFromDhcp } from './vip-text.ts'

type Refuse = (why: string) => CarillonError
type HookKey = 'onMove' | 'onRelease'

const refusing =
  (setting: string, text: string): Refuse =>
  why =>
    settingError(setting, redactUrl(text), why)

/** Splits a top-level check or hook, whose selector may name the Service of a VIP from DHCP. */
function splitAmong({ vips = [] }: HostSettings, text: string): readonly [VipSelector, string] {
  const [selector, target] = splitSelector(text)
  if (selector.service === undefined) return [selector, target]
  const dhcpSelectors = vips.filter(({ address }) => isFromDhcp(address)).map(selectorOf)
  return [dhcpSelectors.find(({ service }) => service === selector.service) ?? selector, target]
}

function parseCheck(
  target: string,
  selector: VipSelector,
  { checkStrict: isStrict, checkPeriod, checkCert, checkKey }: Values,
  refuse: Refuse,
): readonly Check[] {
  const client = checkCert === undefined ? undefined : clientCertificate(checkCert, checkKey)
  const id = JSON.stringify([selector, target, isStrict, checkPeriod, checkCert, checkKey])
  // A probe file may have changed, so it gets no ID, and a reload starts its checks again.
  const isFile = /\.(?:ya?ml|json)$/i.test(target)
  const checks = checksOf(target, { selector, periodMs: checkPeriod, client, refuse })
  return checks.map(check => ({ ...check, isStrict, ...(!isFile && { id }) }))
}

const track = (name: string, selector: VipSelector, refuse: Refuse): Check => ({
  ...trackInterface(name, refuse),
  ...definedFields(selector),
  id: JSON.stringify([selector, name]),
})

/** The checks of one entry. Throws `USAGE`. */
export function vipChecksOf(vip: HostVip, values: Values): readonly Check[] {
  const { field, lease = false, healthCheck = [], trackInterfaces = [] } = vip
  const selector = selectorOf(vip)
  const own = { ...values, checkStrict: lease || (vip.strictHealthCheck ?? values.checkStrict) }
  return [
    ...healthCheck.flatMap((text, i) =>
      parseCheck(text, selector, own, refusing(`${field}.healthCheck[${i}]`, text)),
    ),
    ...trackInterfaces.map((name, i) => ({
      ...track(name, selector, refusing(`${field}.trackInterfaces[${i}]`, name)),
      isStrict: lease,
    })),
  ]
}

/** The hooks of one entry. Throws `USAGE`. */
export const vipHooksOf = (vip: HostVip, key: HookKey): readonly ReturnType<typeof hookOf>[] =>
  (vip[key] ?? []).map((text, i) =>
    hookOf(
      text,
      { selector: selectorOf(vip), setting: key, isPaced: key === 'onMove' },
      refusing(`${vip.field}.${key}[${i}]`, text),
    ),
  )

/** The VIPs that this host may hold. A host that only votes has none. */
export function eligibleVips({ vips = [], values }: HostSettings): readonly HostVip[] {
  const node = values.node ?? hostname()
  return vips.filter(({ nodes }) => nodes?.includes(node) !== false)
}

/** Throws `USAGE`. */
export function allChecksOf(settings: HostSettings): readonly Check[] {
  const { values } = settings
  if (values.checkKey !== undefined && values.checkCert === undefined)
    throw conflictError(
      nameOf(settings, 'checkKey'),
      `the key ${values.checkKey} has no certificate: specify the certificate file too`,
    )
  return [
    ...(values.check ?? []).flatMap(text => {
      const [selector, target] = splitAmong(settings, text)
      return parseCheck(target, selector, values, refusing(nameOf(settings, 'check'), text))
    }),
    ...(values.trackInterface ?? []).map(name =>
      track(name, {}, refusing(nameOf(settings, 'trackInterface'), name)),
    ),
    ...eligibleVips(settings).flatMap(vip => vipChecksOf(vip, values)),
  ]
}

/** Throws `USAGE`. */
export function allHooksOf(settings: HostSettings): Notifiers {
  const { values, vips = [] } = settings
  const hooksOf = (key: HookKey): readonly ReturnType<typeof hookOf>[] => {
    const setting = nameOf(settings, key)
    const general = (values[key] ?? []).map(text => {
      const [selector, target] = splitAmong(settings, text)
      return hookOf(target, { selector, setting }, refusing(setting, text))
    })
    return [...general, ...vips.flatMap(vip => vipHooksOf(vip, key))]
  }
  return {
    onMove: hooksOf('onMove'),
    onRelease: hooksOf('onRelease'),
    perGroup: values.hooksPerGroup,
    maxRetries: values.hookRetries,
  }
}
