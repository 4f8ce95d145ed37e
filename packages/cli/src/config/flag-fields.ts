// The fields of the configuration file that stand for a flag of `carillon run`.
import { isRecord } from '@carillon/runtime/unstable'
import { type Flag, nameOf } from '../command-line/flags/flag.ts'
import { type RunOptions, runFlags } from '../command-line/flags/run.ts'
import type { Shape } from './shape.ts'

type FlagKey = keyof RunOptions

/** The flags that describe VIPs, or select what the command does. */
type Unmapped =
  | 'address'
  | 'interface'
  | 'prefer'
  | 'syncGroup'
  | 'filename'
  | 'config'
  | 'cleanUp'
  | 'printConfig'
  | 'printManifests'

/** The path of each flag's field. Where the library has the same option, the field has its name. */
export const fieldOfFlag: Readonly<Record<Exclude<FlagKey, Unmapped>, string>> = {
  gossipJoin: 'peers',
  gossipKeyFile: 'keyFile',
  node: 'name',
  gossipBind: 'bind',
  gossipAdvertise: 'advertise',
  gossipLabel: 'label',
  gossipProfile: 'profile',
  gossipConfig: 'gossipConfig',
  sticky: 'sticky',
  spread: 'spread',
  holdDown: 'holdDownMs',
  whenIsolated: 'whenIsolated',
  checkOwners: 'checkOwners',
  check: 'healthCheck',
  checkStrict: 'strictHealthCheck',
  checkPeriod: 'checkPeriodMs',
  checkCert: 'checkCert',
  checkKey: 'checkKey',
  trackInterface: 'trackInterfaces',
  onMove: 'onMove',
  onRelease: 'onRelease',
  hooksPerGroup: 'hooksPerGroup',
  hookRetries: 'hookRetries',
  excludeInterfaces: 'layer2.excludeInterfaces',
  garpCount: 'layer2.rounds',
  garpInterval: 'layer2.roundIntervalMs',
  garpRefresh: 'layer2.refreshMs',
  frameBudget: 'layer2.frameBudget',
  probeAddresses: 'layer2.probe',
  vrrp: 'vrrp.virtualRouterIds',
  vrrpVersion: 'vrrp.version',
  bgpListen: 'bgp.listen',
  bgpImport: 'bgp.importRoutes.prefixes',
  bgpImportTable: 'bgp.importRoutes.table',
  bgpDrainTime: 'bgpDrainTimeMs',
  manifests: 'manifests',
  recursive: 'recursive',
  accept: 'accept',
  checkPorts: 'checkPorts',
  bgpPasswordFile: 'bgpPasswordFiles',
  lbClass: 'loadBalancerClass',
  ignoreExcludeLb: 'ignoreExcludeLb',
  avoidCordoned: 'avoidCordoned',
  http: 'http',
  logLevel: 'logLevel',
  logFormat: 'logFormat',
}

/** The flags whose fields a reload applies. */
export const reloadedFlags: readonly FlagKey[] = [
  'gossipJoin',
  'check',
  'checkStrict',
  'checkPeriod',
  'checkCert',
  'checkKey',
  'trackInterface',
  'onMove',
  'onRelease',
  'hookRetries',
]

export const flagFields = Object.entries(fieldOfFlag) as readonly (readonly [key: FlagKey, path: string])[]

const flagOf = (key: FlagKey): Flag => runFlags[key]
const isSwitch = ({ value }: Flag): boolean => value === '<on|off>'

/** Replaces the names of flags in a message by those of their fields. */
export const inFieldNames = (text: string): string =>
  text
    .replace(/repeat the flag for each value: .*/s, 'write one list item for each value')
    .replace(/--[a-z-]+/g, name =>
      name === '--address' ? 'addresses' : (flagFields.find(([key]) => nameOf(key) === name)?.[1] ?? name),
    )

const ownDescriptions: Partial<Record<FlagKey, string>> = {
  gossipJoin: 'the hosts to join, as names or IPs with an optional port; the list may include this host',
  manifests: 'files and directories with further VIPs, as Kubernetes manifests',
  logLevel: 'the least severe level that is logged',
}

export function shapeOfFlag(key: FlagKey): Shape {
  const flag = flagOf(key)
  const description =
    ownDescriptions[key] ??
    inFieldNames(flag.description ?? '').replace(/ \(repeatable\)|comma-separated /g, '')
  if (isSwitch(flag)) return { type: 'boolean', description, default: flag.default === 'on' }
  const common = { description, ...(flag.default !== undefined && { default: flag.default }) }
  if (flag.value === undefined) return { type: 'boolean', ...common }
  if (flag.type === 'count')
    return { type: 'integer', min: flag.min ?? 0, zeroIsOff: flag.zeroIsOff ?? false, ...common }
  if (flag.type === 'many' || flag.type === 'names')
    return { type: 'list', of: { type: 'string' }, ...common }
  const choices = flag.choices?.filter(choice => key !== 'logLevel' || !['all', 'none'].includes(choice))
  return { type: 'string', ...(choices && { choices }), ...common }
}

export const valueAt = (document: unknown, path: string): unknown =>
  path.split('.').reduce((value, name) => (isRecord(value) ? value[name] : undefined), document)

function setValueAt(
  document: Record<string, unknown>,
  [name = '', ...rest]: readonly string[],
  value: unknown,
): void {
  if (rest.length === 0) document[name] = value
  else {
    const inner = isRecord(document[name]) ? { ...document[name] } : {}
    document[name] = inner
    setValueAt(inner, rest, value)
  }
}

/** The value of a flag that the command line has set to something other than its default. */
function givenValue(options: RunOptions, key: FlagKey): unknown {
  const value = options[key]
  const isEmpty = key === 'manifests' && options.manifests.length === 0
  return isEmpty || value === flagOf(key).default ? undefined : value
}

/** The options of `carillon run`: the flags, and the fields of a valid document for the flags that are absent. */
export function withFields(flags: RunOptions, document: object): RunOptions {
  const options: Record<string, unknown> = { ...flags }
  for (const [key, path] of flagFields) {
    const value = valueAt(document, path)
    if (value === undefined) continue
    // The systemd unit always names a directory of manifests.
    if (key === 'manifests') options[key] = [...new Set([...flags.manifests, ...(value as string[])])]
    else if (givenValue(flags, key) === undefined)
      options[key] = isSwitch(flagOf(key)) ? (value ? 'on' : 'off') : value
  }
  return options as RunOptions
}

/** The inverse of `withFields`: adds the fields of these options to a document. */
export function withFlags(document: object, options: RunOptions): Record<string, unknown> {
  const result: Record<string, unknown> = { ...document }
  for (const [key, path] of flagFields) {
    const value = givenValue(options, key)
    if (value !== undefined)
      setValueAt(result, path.split('.'), isSwitch(flagOf(key)) ? value === 'on' : value)
  }
  return result
}

/** The options of `carillon run` without any flag. */
export const defaultOptions = {
  ...Object.fromEntries(Object.entries<Flag>(runFlags).map(([key, flag]) => [key, flag.default])),
  manifests: [],
} as unknown as RunOptions
