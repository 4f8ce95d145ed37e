import { CarillonError, type Logger } from '@carillon/runtime'
import type { AddressSource } from './addresses/address-source.ts'

export type Reword = (text: string) => string

/** The terms of the engine's messages, and what a program calls them. The first match wins. */
type Glossary = readonly (readonly [term: RegExp, replacement: string])[]

const flags: Glossary = [
  [/--accept\b/, 'the option accept'],
  [/--gossip-bind/, 'the option bind'],
  [/--gossip-key-file/, 'key'],
  [/--gossip-label/, 'label'],
  [/--hold-down/, 'holdDownMs'],
  [/--ignore-exclude-lb/, 'the option ignoreExcludeLb'],
  [/--node(?!-)/, 'the option name'],
  [/--prefer or the manifest/, 'preferredNodes'],
  [/--(?=sticky|spread)/, 'the option '],
  [/run "carillon drain" with --release/, 'call undrain()'],
]

const resources: Glossary = [
  [
    /no (?:BGPA|a)dvertisement of the pool (?:matches both the Service and|includes)/,
    'the nodeSelector does not match',
  ],
  [/nodeSelectors (?:and serviceSelectors )?of the (?:BGPA|a)dvertisements?/, 'nodeSelector'],
  [
    /nodeSelectors of the BGPPeers and peers of the BGPAdvertisements/,
    'that bgp.peers of the entry names a BGP peer',
  ],
  [/ of (?:L2Advertisement |pool ")host-addresses[\w-]*"?|, and exclude node addresses from the \w+/, ''],
  [/\bmanifests(?: or object versions)?\b/, 'address lists'],
  [/\bthe (?:Service|L2Advertisement)\b/, 'the entry'],
  [/configuration with \d+ pools?/, 'address list'],
  [/\bthe pool\b/, 'the address list'],
  [/\bServices\b/, 'addresses'],
  [/\bBGPPeer/, 'BGP peer'],
  [/\bdualStackAddressFamily\b/, 'dualStack'],
  [/\bpeerAddress\b/, 'peer address'],
  [/\bmyASN\b/, 'asn'],
  [/\bpeerASN\b/, 'the asn of the peer'],
  [/\bpasswordSecret\b/, 'password'],
  [/\bholdTime\b/, 'holdTimeSeconds'],
]

const generatedService = /default\/address-[\da-f-]+/g

/**
 * The engine words its messages for operators. The result names options instead of flags and, with an address list, keys and
 * fields instead of the generated resources.
 */
export function rewordFor(source: AddressSource | undefined): Reword {
  const glossary = source ? [...flags, ...resources] : flags
  const terms = new RegExp(glossary.map(([term]) => `(${term.source})`).join('|'), 'g')
  // A deleted entry has no key any more, but its name still shows the address.
  const keyOf = (service: string): string =>
    source?.addressList.entries.get(service)?.key ?? service.replace('default/address-', '')
  return text => {
    const reworded = text.replace(terms, (term, ...groups) => glossary[groups.indexOf(term)]?.[1] ?? term)
    return source ? reworded.replace(generatedService, keyOf) : reworded
  }
}

/** Copies plain data and Carillon's errors with all texts reworded. */
export function rewordAll<Value>(value: Value, reword: Reword): Value {
  if (typeof value === 'string') return (/[ /]/.test(value) ? reword(value) : value) as Value
  if (Array.isArray(value)) return value.map(item => rewordAll(item, reword)) as Value
  if (value instanceof CarillonError && reword(value.message) !== value.message)
    return new CarillonError(value.code, reword(value.message), value.details, {
      cause: value.cause,
    }) as Value
  if (value?.constructor !== Object) return value
  return Object.fromEntries(
    Object.entries(value).map(([name, item]) => [name, rewordAll(item, reword)]),
  ) as Value
}

/** Rewords the messages of level `info` and above. */
export function rewordingLogger(log: Logger, reword: Reword): Logger {
  const at =
    (level: 'info' | 'warn' | 'error'): Logger['info'] =>
    (fields, message) =>
      log[level](rewordAll(fields, reword), reword(message))
  const logger: Logger = {
    trace: (fields, message) => log.trace(fields, message),
    debug: (fields, message) => log.debug(fields, message),
    info: at('info'),
    warn: at('warn'),
    error: at('error'),
    child: fields => rewordingLogger(log.child(fields), reword),
  }
  const { isLevelEnabled } = log as { isLevelEnabled?: (level: string) => boolean }
  return Object.assign(logger, { isLevelEnabled: isLevelEnabled?.bind(log) })
}
