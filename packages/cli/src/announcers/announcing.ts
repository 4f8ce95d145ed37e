import { maxDrainTimeMs } from '@carillon/core/unstable'
import { canonicalAddress, formatAddress, maskAddress, tryParseAddress } from '@carillon/runtime'
import { assertNoFieldsLeft, definedFields } from '@carillon/runtime/unstable'
import { nameOf as flagNameOf } from '../command-line/flags/flag.ts'
import type { AnnouncingOptions } from '../command-line/flags/shared.ts'
import type { ComposeOptions } from '../compose.ts'
import { parseEndpoint } from '../endpoint.ts'
import { repeatFlagHint } from '../repeat-flag-hint.ts'
import { conflictError, settingError } from '../setting-error.ts'

/**
 * Converts the announcement flags of `run` and `speaker` into options of `compose`. Throws `USAGE`.
 *
 * @param nameOf what the user calls each setting
 */
export function announcing(
  options: AnnouncingOptions,
  nameOf: (key: keyof AnnouncingOptions) => string = flagNameOf,
): Pick<
  ComposeOptions,
  | 'whenIsolated'
  | 'avoidCordoned'
  | 'holdDownMs'
  | 'checkOwners'
  | 'ignoreExcludeLb'
  | 'bgp'
  | 'bgpDrainTimeMs'
  | 'rankRoutes'
  | 'layer2'
  | 'vrrp'
> {
  const { whenIsolated, holdDown, ignoreExcludeLb, excludeInterfaces, sticky, spread, ...others } = options
  const { avoidCordoned, vrrp, vrrpVersion, bgpListen, bgpImport, bgpImportTable, bgpDrainTime, ...more } =
    others
  const {
    checkOwners,
    garpCount,
    garpInterval,
    garpRefresh,
    frameBudget,
    probeAddresses,
    rankRoutes,
    ...rest
  } = more
  assertNoFieldsLeft(rest)
  if (sticky && spread)
    throw conflictError(
      nameOf('sticky'),
      `${nameOf('sticky')} and ${nameOf('spread')} cannot be combined: ${nameOf('sticky')} moves no addresses to a joining node, while ${nameOf('spread')} rebalances onto it`,
    )
  if (bgpDrainTime !== undefined && bgpDrainTime > maxDrainTimeMs)
    throw settingError(
      nameOf('bgpDrainTime'),
      String(bgpDrainTime),
      `expected at most ${maxDrainTimeMs} milliseconds`,
    )
  return {
    whenIsolated,
    ignoreExcludeLb,
    ...(avoidCordoned && { avoidCordoned }),
    checkOwners: checkOwners === 'on',
    ...definedFields({ holdDownMs: holdDown, bgpDrainTimeMs: bgpDrainTime, rankRoutes }),
    ...(vrrp === undefined
      ? {}
      : {
          vrrp: {
            virtualRouterIds: virtualRouterIds(nameOf('vrrp'), vrrp),
            version: vrrpVersion === '2' ? 2 : 3,
          },
        }),
    bgp: {
      ...(bgpListen === undefined ? {} : { listen: parseEndpoint(nameOf('bgpListen'), bgpListen, 179) }),
      ...(bgpImport === undefined
        ? {}
        : {
            importRoutes: {
              prefixes: bgpImport.map(text => checkedPrefix(nameOf('bgpImport'), text)),
              ...definedFields({ table: bgpImportTable }),
            },
          }),
    },
    layer2: definedFields({
      excludeInterfaces: excludeInterfaces?.map(text => checkedPattern(nameOf('excludeInterfaces'), text)),
      rounds: garpCount,
      roundIntervalMs: garpInterval,
      refreshMs: garpRefresh,
      frameBudget,
      probe: probeAddresses,
    }),
  }
}

/** Parses `--vrrp` here, because the VRRP package is loaded lazily. */
function virtualRouterIds(setting: string, text: string): readonly [number, number] {
  const range = (first = Number.NaN, last = first): readonly [number, number] | undefined =>
    first >= 1 && first <= last && last <= 255 ? [first, last] : undefined
  const numbers = (text.match(/\d+/g) ?? []).map(Number)
  const ids = /^\d+(?:-\d+)?$/.test(text) ? range(...numbers) : undefined
  if (ids) return ids
  const suggestion = numbers.length === 2 && range(...numbers.toSorted((a, b) => a - b))
  throw settingError(
    setting,
    text,
    suggestion
      ? `did you mean ${suggestion.join('-')}?`
      : 'expected a range of virtual router IDs from 1 to 255, such as 50-99',
  )
}

/** Returns the prefix with its host bits cleared; undefined if the text is not a prefix. */
function prefixIn(text: string): string | undefined {
  const [, address = '', length, plus = ''] = /^([^/]+)(?:\/(\d{1,3}))?(\+?)$/.exec(text) ?? []
  const bytes = tryParseAddress(address)
  const bits = Number(length ?? (bytes?.length ?? 0) * 8)
  if (!bytes || bits > bytes.length * 8) return undefined
  return `${formatAddress(maskAddress(bytes, bits))}/${bits}${plus}`
}

const isPrefix = (text: string): boolean => {
  const found = prefixIn(text)
  const [address = ''] = text.split('/')
  return text.includes('/') && found?.split('/')[0] === canonicalAddress(address)
}

/** Validates `--bgp-import` here, because the BGP package is loaded lazily. */
function checkedPrefix(setting: string, text: string): string {
  if (isPrefix(text)) return text
  const suggestion = text === 'default' ? '0.0.0.0/0' : prefixIn(text.trim())
  const advice =
    suggestion === undefined
      ? 'expected a prefix, such as 0.0.0.0/0, or 10.0.0.0/8+ to include more specific routes'
      : `did you mean ${suggestion}?`
  throw settingError(setting, text, repeatFlagHint(setting, text, isPrefix) ?? advice)
}

/** Validates a pattern here, so that the error can name the flag. */
function checkedPattern(setting: string, text: string): string {
  const isPattern = (pattern: string): boolean => {
    try {
      return new RegExp(pattern) instanceof RegExp
    } catch {
      return false
    }
  }
  if (isPattern(text)) return text
  const suggestion = text.replace(/^\*/, '.*')
  const advice = isPattern(suggestion) ? `did you mean ${suggestion}?` : 'expected a pattern such as ^veth'
  throw settingError(setting, text, `not a valid regular expression; ${advice}`)
}
