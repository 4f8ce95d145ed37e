// The fields of the configuration file that stand for a flag of `carillon run`.
import {
  isRecord,
  type SpeakerSettingName,
  speakerSettingRows,
  speakerSettings,
} from '@carillon/runtime/unstable'
import { type Flag, nameOf } from '../command-line/flags/flag.ts'
import { type RunOptions, runFlags } from '../command-line/flags/run.ts'
import type { Shape, TextForm } from './shape.ts'

type FlagKey = keyof RunOptions
type SettingFlag<Name extends SpeakerSettingName> = (typeof speakerSettings)[Name]['flag']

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

/** A setting that has both a flag and a field. */
export type SettingKey = Exclude<FlagKey, Unmapped>

/** The fields of these rows of `speakerSettings`, by flag. */
function fieldsOf<Name extends SpeakerSettingName>(...names: Name[]): Record<SettingFlag<Name>, string> {
  const entries = names.map(name => [speakerSettings[name].flag, name])
  return Object.fromEntries(entries)
}

/**
 * The path of each flag's field, in the order of the schema and of `--print-config`. Where the library has
 * the same option, the field has its name. A row of `speakerSettings` comes last unless it is placed by name.
 */
export const fieldOfFlag: Readonly<Record<SettingKey, string>> = {
  gossipJoin: 'peers',
  gossipKeyFile: 'keyFile',
  node: 'name',
  gossipBind: 'bind',
  gossipAdvertise: 'advertise',
  gossipLabel: 'label',
  gossipProfile: 'profile',
  gossipConfig: 'gossipConfig',
  ...fieldsOf('sticky', 'spread', 'holdDownMs', 'whenIsolated', 'checkOwners'),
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
  ...fieldsOf('bgpDrainTimeMs', 'rankRoutes'),
  manifests: 'manifests',
  recursive: 'recursive',
  accept: 'accept',
  checkPorts: 'checkPorts',
  bgpPasswordFile: 'bgpPasswordFiles',
  lbClass: 'loadBalancerClass',
  ...fieldsOf('ignoreExcludeLb', 'avoidCordoned'),
  http: 'http',
  logLevel: 'logLevel',
  logFormat: 'logFormat',
  ...fieldsOf(...speakerSettingRows.map(({ name }) => name)),
}

/** The flags whose fields a reload applies. */
export const reloadedFlags: readonly SettingKey[] = [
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

export const flagFields = Object.entries(fieldOfFlag) as readonly (readonly [key: SettingKey, path: string])[]

const flagOf = (key: FlagKey): Flag => runFlags[key]

/** The flag takes `on` or `off`, and its field true or false. */
export const isSwitch = (key: SettingKey): boolean => flagOf(key).value === '<on|off>'

export const defaultOf = (key: SettingKey): unknown => flagOf(key).default

/** Replaces the names of flags in a flag's description by those of their fields. */
const inFieldNames = (text: string): string =>
  text.replace(/--[a-z-]+/g, name =>
    name === '--address' ? 'addresses' : (flagFields.find(([key]) => nameOf(key) === name)?.[1] ?? name),
  )

const itemForms: Partial<Record<SettingKey, TextForm>> = {
  check: 'target',
  onMove: 'target',
  onRelease: 'target',
  excludeInterfaces: 'word',
}

const ownDescriptions: Partial<Record<FlagKey, string>> = {
  gossipJoin: 'the hosts to join, as names or IPs with an optional port; the list may include this host',
  manifests: 'files and directories with further VIPs, as Kubernetes manifests',
  logLevel: 'the least severe level that is logged',
}

export function shapeOfFlag(key: SettingKey): Shape {
  const flag = flagOf(key)
  const description =
    ownDescriptions[key] ??
    inFieldNames(flag.description ?? '').replace(/ \(repeatable\)|comma-separated /g, '')
  if (isSwitch(key)) return { type: 'boolean', description, default: flag.default === 'on' }
  const common = { description, ...(flag.default !== undefined && { default: flag.default }) }
  if (flag.value === undefined) return { type: 'boolean', ...common }
  if (flag.type === 'count')
    return { type: 'integer', min: flag.min ?? 0, zeroIsOff: flag.zeroIsOff ?? false, ...common }
  if (flag.type === 'many' || flag.type === 'names')
    return { type: 'list', of: { type: 'string', form: itemForms[key] }, ...common }
  const choices = flag.choices?.filter(choice => key !== 'logLevel' || !['all', 'none'].includes(choice))
  return { type: 'string', ...(choices && { choices }), ...common }
}

export const valueAt = (document: unknown, path: string): unknown =>
  path.split('.').reduce((value, name) => (isRecord(value) ? value[name] : undefined), document)
