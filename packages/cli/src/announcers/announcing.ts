import { canonicalAddress, formatAddress, maskAddress, tryParseAddress } from '@carillon/runtime'
import {
  assertNoFieldsLeft,
  definedFields,
  findSettingConflict,
  type SpeakerSettingName,
  type SpeakerSettingValues,
  speakerSettingRows,
} from '@carillon/runtime/unstable'
import type { NodeOptions } from '@carillon/speaker/unstable'
import { nameOf as flagNameOf } from '../command-line/flags/flag.ts'
import type { settingFlags } from '../command-line/flags/setting-flags.ts'
import type { AnnouncingOptions } from '../command-line/flags/shared.ts'
import type { AnnouncerOptions } from '../compose.ts'
import { parseEndpoint } from '../endpoint.ts'
import { repeatFlagHint } from '../repeat-flag-hint.ts'
import { conflictError, settingError } from '../setting-error.ts'

type NameOf = (key: keyof AnnouncingOptions) => string

/**
 * Converts the announcement flags of `run` and `speaker` into options of the node and its announcers.
 * Throws `USAGE`.
 *
 * @param nameOf what the user calls each setting
 */
export function announcing(
  options: AnnouncingOptions,
  nameOf: NameOf = flagNameOf,
): Pick<NodeOptions, SpeakerSettingName> & AnnouncerOptions {
  const { excludeInterfaces, vrrp, vrrpVersion, bgpListen, bgpImport, bgpImportTable, ...others } = options
  const { garpCount, garpInterval, garpRefresh, frameBudget, probeAddresses, ...rest } = others
  assertNoFieldsLeft<Omit<typeof rest, keyof typeof settingFlags>>(rest)
  return {
    ...checkedSettings(options, nameOf),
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

/** Converts the flags of `speakerSettings` into options of the engine. */
function checkedSettings(options: AnnouncingOptions, nameOf: NameOf): SpeakerSettingValues {
  const values: Record<string, unknown> = {}
  for (const { name, flag, type } of speakerSettingRows) {
    const value = options[flag]
    if (value === undefined) continue
    const isOnOrOff = type === 'boolean' && typeof value === 'string'
    values[name] = isOnOrOff ? value === 'on' : value
  }

  const conflict = findSettingConflict(values)
  if (conflict) {
    const own = nameOf(conflict.own.flag)
    const other = nameOf(conflict.other.flag)
    throw conflictError(own, `${own} and ${other} cannot be combined: ${conflict.programReason(own, other)}`)
  }

  // The parsers of the flags and the file have checked everything but the maximum.
  for (const row of speakerSettingRows) {
    if (row.type !== 'milliseconds' || row.max === undefined) continue
    const value = values[row.name]
    if (typeof value === 'number' && value > row.max)
      throw settingError(nameOf(row.flag), String(value), `expected at most ${row.max} milliseconds`)
  }
  return values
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
