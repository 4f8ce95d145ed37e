import { inspect, isDeepStrictEqual } from 'node:util'
import type { Protocol } from '@carillon/model'
import { canonicalAddress, type Family, familyOf, parseAddress } from '@carillon/runtime'
import {
  checkKnownOptions,
  copyPlain,
  isRecord,
  isUnicast,
  redactUrlsIn,
  sameList,
} from '@carillon/runtime/unstable'
import { configErrors } from '../config-errors.ts'
import { healthCheckError } from '../health-check.ts'
import type {
  HealthCheck,
  InvalidAddress,
  NodeSelector,
  VirtualAddress,
  VirtualAddressGroup,
} from '../virtual-address.ts'
import { type AddressPolicy, poolResources } from './address-resources.ts'

/** The policy for each family. Entries with equal options share the object. */
export interface Policies extends Readonly<Record<Family, AddressPolicy>> {
  /** A copy of the options from which the policies were read. */
  readonly written?: RawEntry
}

/** A validated entry. It keeps its identity until it changes. */
export interface Entry {
  readonly key: string
  /** In canonical text. */
  readonly addresses: readonly string[]
  readonly isGroup: boolean
  readonly policies: Policies
  /** Sorted and distinct. Undefined: all nodes. Not part of the policy, which many entries share. */
  readonly nodes: readonly string[] | undefined
  readonly isStrict: boolean
  readonly data: unknown
  /** `data` as it was read. The program may change the old value before it passes a new one. */
  readonly dataCopy: unknown
  /** Updated in place, because programs create a new closure for each list. */
  healthCheck: HealthCheck | undefined
}

/** The address families for which a speaker has an announcer. */
export type Protocols = Readonly<Record<Protocol, readonly Family[]>> & {
  /** The speaker has `rankRoutes`. */
  readonly ranksRoutes?: boolean
  /** The speaker runs on a simulated machine. */
  readonly isSimulated?: boolean
}

export type FieldError = Omit<InvalidAddress, 'key'>

/** An entry as the program has passed it. */
export type RawEntry = Partial<VirtualAddress> & Partial<Pick<VirtualAddressGroup, 'addresses'>>

type PolicyResult = Entry['policies'] | FieldError

const fields = [
  'address',
  'addresses',
  'key',
  'data',
  'nodes',
  'nodeSelector',
  'preferredNodes',
  'healthCheck',
  'strictHealthCheck',
  'layer2',
  'bgp',
]
const knownFields: ReadonlySet<string> = new Set(fields)
const aliases = {
  ip: 'address',
  name: 'key',
  node: 'nodes',
  strict: 'strictHealthCheck',
  prefer: 'preferredNodes',
  check: 'healthCheck',
}
const protocolFields = {
  layer2: ['interfaces'],
  bgp: ['communities', 'localPref', 'asPathPrepend', 'singleOwner', 'peers'],
}

/** The field of a `VirtualAddress` behind each field of the generated advertisements. */
const sourceFields: Readonly<Record<string, string>> = {
  nodeSelectors: 'nodeSelector',
  preferredNodeSelectors: 'preferredNodes',
  interfaces: 'layer2.interfaces',
  communities: 'bgp.communities',
  localPref: 'bgp.localPref',
  asPathPrepend: 'bgp.asPathPrepend',
  peers: 'bgp.peers',
}

const expected = (field: string, what: string, value: unknown): FieldError => ({
  field,
  message: `must be ${what}, not ${redactUrlsIn(inspect(value))}`,
})

const minPoliciesToSweep = 64

/** Validates each entry by itself. Most entries share a policy, which is validated once. */
export class EntryReader {
  readonly #protocols: Protocols
  /** By JSON text. */
  readonly #policies = new Map<string, PolicyResult>()

  constructor(protocols: Protocols) {
    this.#protocols = protocols
  }

  /** Forgets the policies that none of these entries has, once there may be many. */
  retain(entries: ReadonlyMap<string, Entry>): void {
    if (this.#policies.size <= 2 * entries.size + minPoliciesToSweep) return
    const used = new Set<PolicyResult>(Array.from(entries.values(), ({ policies }) => policies))
    for (const [text, policies] of this.#policies) if (!used.has(policies)) this.#policies.delete(text)
  }

  /** Returns `known` if the entry is unchanged, apart from its health check. */
  read(key: string, raw: RawEntry, known?: Entry): Entry | FieldError {
    const policies = shapeError(raw) ?? simulationError(raw, this.#protocols) ?? this.#policiesOf(raw)
    if ('field' in policies) return policies
    const { data, healthCheck, strictHealthCheck: isStrict = false } = raw
    const nodes = raw.nodes && [...new Set(raw.nodes)].sort()
    const isGroup = raw.addresses !== undefined
    const texts = raw.addresses ?? [raw.address]
    const isSimilar = known?.policies === policies && known.isGroup === isGroup
    const addresses =
      isSimilar && sameList(texts, known.addresses)
        ? known.addresses
        : readAddresses(texts, isGroup, policies)
    if ('field' in addresses) return addresses
    const isSame =
      isSimilar &&
      known.isStrict === isStrict &&
      isDeepStrictEqual([addresses, nodes], [known.addresses, known.nodes]) &&
      hasData(known, data)
    if (isSame) return known
    const dataCopy = copyPlain(data)
    return { key, addresses, isGroup, policies, nodes, isStrict, data, dataCopy, healthCheck }
  }

  #policiesOf({ nodeSelector, preferredNodes, layer2, bgp }: RawEntry): PolicyResult {
    let text = '{}'
    try {
      if ((nodeSelector ?? preferredNodes ?? layer2 ?? bgp) !== undefined)
        text = JSON.stringify({ nodeSelector, preferredNodes, layer2, bgp })
    } catch (error) {
      return { field: '', message: `is not plain data: ${(error as Error).message}` }
    }
    const result = this.#policies.get(text) ?? this.#readPolicies(text)
    this.#policies.set(text, result)
    return result
  }

  /** Parsing makes a deep copy: the program may change its objects later. */
  #readPolicies(text: string): PolicyResult {
    const raw: RawEntry = JSON.parse(text)
    const policies = {
      4: policyOf(raw, this.#protocols, 4),
      6: policyOf(raw, this.#protocols, 6),
      written: raw,
    }
    const policy = { ...policies[4], ...policies[6] }
    return singleOwnerError(policy, this.#protocols) ?? policyError(policy) ?? policies
  }
}

/**
 * Whether `read` would return `known`. It may err towards false. Programs pass their whole list for each change, so this is the only
 * work that an unchanged entry causes.
 */
export function isUnchanged(raw: RawEntry, known: Entry): boolean {
  const { addresses, isGroup, policies, nodes, isStrict, healthCheck } = known
  const { written } = policies
  if (!written || !isRecord(raw)) return false
  for (const name in raw) if (!knownFields.has(name)) return false
  const hasSameAddresses = isGroup
    ? typeof raw.key === 'string' && raw.address === undefined && isSamePlain(raw.addresses, addresses)
    : (typeof raw.key === 'string' || raw.key === undefined) &&
      raw.address === addresses[0] &&
      raw.addresses === undefined
  return (
    hasSameAddresses &&
    (raw.healthCheck === healthCheck || typeof raw.healthCheck === 'function') &&
    (raw.strictHealthCheck ?? false) === isStrict &&
    hasSameNodes(raw.nodes, nodes) &&
    isSamePlain(raw.nodeSelector, written.nodeSelector) &&
    isSamePlain(raw.preferredNodes, written.preferredNodes) &&
    isSamePlain(raw.layer2, written.layer2) &&
    isSamePlain(raw.bgp, written.bgp) &&
    hasData(known, raw.data)
  )
}

const hasData = (entry: Entry, data: unknown): boolean =>
  data === entry.data || isDeepStrictEqual(data, entry.dataCopy)

function hasSameNodes(listed: unknown, nodes: Entry['nodes']): boolean {
  if (!nodes || !Array.isArray(listed)) return listed === nodes
  return listed.every(name => nodes.includes(name)) && nodes.every(name => listed.includes(name))
}

/** Whether a value equals a copy that was parsed from JSON. The order of keys counts, because it is part of the hash that peers compare. */
function isSamePlain(value: unknown, copy: unknown): boolean {
  if (value === copy) return true
  if (Array.isArray(copy))
    return (
      Array.isArray(value) &&
      value.length === copy.length &&
      copy.every((item, i) => isSamePlain(value[i], item))
    )
  if (!isRecord(copy) || !isRecord(value)) return false
  const names = Object.keys(copy)
  let i = 0
  for (const name in value) {
    if (value[name] === undefined) continue
    if (name !== names[i] || !isSamePlain(value[name], copy[name])) return false
    i++
  }
  return i === names.length
}

function readAddresses(
  texts: readonly unknown[],
  isGroup: boolean,
  policies: Entry['policies'],
): readonly string[] | FieldError {
  const addresses = new Set<string>()
  for (const [i, text] of texts.entries()) {
    const field = isGroup ? `addresses[${i}]` : 'address'
    const address = typeof text === 'string' ? canonicalAddress(text) : undefined
    if (address === undefined) return expected(field, 'an IP address', text)
    if (!isUnicast(parseAddress(address))) return expected(field, 'a unicast address', text)
    const family = familyOf(address)
    if (!policies[family].layer2 && !policies[family].bgp)
      return {
        field,
        message: `no announcer of this speaker carries IPv${family}: add ${family === 4 ? 'arp()' : 'ndp()'}`,
      }
    addresses.add(address)
  }
  return [...addresses]
}

function shapeError(entry: RawEntry): FieldError | undefined {
  if (!isRecord(entry)) return expected('', "an object such as { address: '192.0.2.1' }", entry)
  const unknown = unknownFieldError('', entry, fields)
  if (unknown) return unknown
  const {
    address,
    addresses,
    key = addresses ? undefined : '',
    nodeSelector = {},
    nodes = [],
    preferredNodes = [],
    healthCheck,
    strictHealthCheck = false,
  } = entry
  if (addresses !== undefined && !(Array.isArray(addresses) && addresses.length > 0))
    return expected('addresses', 'a list of at least one IP address', addresses)
  if (addresses && address !== undefined)
    return { field: 'addresses', message: 'cannot be combined with address' }
  if (typeof key !== 'string') return expected('key', 'a string', key)
  if (!Array.isArray(nodes)) return expected('nodes', 'a list of node names', nodes)
  const bad = nodes.findIndex(name => typeof name !== 'string' || name === '')
  if (bad >= 0) return expected(`nodes[${bad}]`, 'a node name', nodes[bad])
  if (!isRecord(nodeSelector)) return expected('nodeSelector', 'labels or a label selector', nodeSelector)
  if (!Array.isArray(preferredNodes))
    return expected('preferredNodes', 'a list of node names', preferredNodes)
  const message = healthCheck === undefined ? undefined : healthCheckError(healthCheck)
  if (message !== undefined) return { field: 'healthCheck', message }
  if (typeof strictHealthCheck !== 'boolean')
    return expected('strictHealthCheck', 'true or false', strictHealthCheck)
  if (strictHealthCheck && healthCheck === undefined)
    return { field: 'strictHealthCheck', message: 'needs a healthCheck' }
  for (const protocol of ['layer2', 'bgp'] as const) {
    const options = entry[protocol] ?? false
    if (options === false) continue
    if (!isRecord(options)) return expected(protocol, 'an object or false', options)
    const error = unknownFieldError(protocol, options, protocolFields[protocol])
    if (error) return error
  }
  return undefined
}

function simulationError({ healthCheck }: RawEntry, { isSimulated }: Protocols): FieldError | undefined {
  if (!isSimulated || typeof healthCheck !== 'string') return undefined
  const message = 'a URL would connect from the real host: on a simulated machine, use a function'
  return { field: 'healthCheck', message }
}

function unknownFieldError(field: string, object: object, known: readonly string[]): FieldError | undefined {
  try {
    checkKnownOptions(field || 'an address', object, known, field ? {} : aliases)
    return undefined
  } catch (error) {
    return { field, message: (error as TypeError).message }
  }
}

function policyOf(
  { nodeSelector = {}, preferredNodes = [], layer2 = {}, bgp = {} }: RawEntry,
  protocols: Protocols,
  family: Family,
): AddressPolicy {
  const isSelector = 'matchLabels' in nodeSelector || 'matchExpressions' in nodeSelector
  const selector = (isSelector ? nodeSelector : { matchLabels: nodeSelector }) as NodeSelector
  return {
    ...(Object.keys(nodeSelector).length > 0 && { nodeSelector: selector }),
    ...(preferredNodes.length > 0 && { preferredNodes }),
    ...(protocols.layer2.includes(family) && layer2 && { layer2 }),
    ...(protocols.bgp.includes(family) && bgp && { bgp }),
  }
}

function singleOwnerError(
  { bgp, layer2 }: AddressPolicy,
  { ranksRoutes }: Protocols,
): FieldError | undefined {
  const field = 'bgp.singleOwner'
  const { singleOwner = false } = bgp ?? {}
  if (typeof singleOwner !== 'boolean') return expected(field, 'true or false', singleOwner)
  if (!singleOwner) return undefined
  if (!ranksRoutes) return { field, message: 'needs the option rankRoutes of createSpeaker' }
  if (!layer2)
    return { field, message: 'needs the election of arp() or ndp(): add them, and omit layer2: false' }
  return undefined
}

function policyError(policy: AddressPolicy): FieldError | undefined {
  if (!policy.layer2 && !policy.bgp)
    return { field: '', message: 'no announcer of this speaker is enabled for it' }
  const [error] = configErrors(poolResources('check', ['192.0.2.1'], policy))
  if (!error) return undefined
  const [, name = ''] = /^spec\.(\w+)/.exec(error.field) ?? []
  return { field: sourceFields[name] ?? error.field, message: error.message }
}
