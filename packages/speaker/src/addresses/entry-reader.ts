import { inspect, isDeepStrictEqual } from 'node:util'
import type { Protocol } from '@carillon/model'
import { canonicalAddress, type Family, familyOf, parseAddress } from '@carillon/runtime'
import { checkKnownOptions, isRecord, isUnicast, redactUrlsIn, sameList } from '@carillon/runtime/unstable'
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

/** A validated entry. It keeps its identity until it changes. */
export interface Entry {
  readonly key: string
  /** In canonical text. */
  readonly addresses: readonly string[]
  readonly isGroup: boolean
  readonly policies: Readonly<Record<Family, AddressPolicy>>
  readonly data: unknown
  /** Updated in place, because programs create a new closure for each list. */
  healthCheck: HealthCheck | undefined
}

/** The address families for which a speaker has an announcer. */
export type Protocols = Readonly<Record<Protocol, readonly Family[]>>

export type FieldError = Omit<InvalidAddress, 'key'>

/** An entry as the program has passed it. */
export type RawEntry = Partial<VirtualAddress> & Partial<Pick<VirtualAddressGroup, 'addresses'>>

type PolicyResult = Entry['policies'] | FieldError

const fields = [
  'address',
  'addresses',
  'key',
  'data',
  'nodeSelector',
  'preferredNodes',
  'healthCheck',
  'layer2',
  'bgp',
]
const aliases = {
  ip: 'address',
  name: 'key',
  nodes: 'nodeSelector',
  prefer: 'preferredNodes',
  check: 'healthCheck',
}
const protocolFields = { layer2: ['interfaces'], bgp: ['communities', 'localPref', 'peers'] }

/** The field of a `VirtualAddress` behind each field of the generated advertisements. */
const sourceFields: Readonly<Record<string, string>> = {
  nodeSelectors: 'nodeSelector',
  preferredNodeSelectors: 'preferredNodes',
  interfaces: 'layer2.interfaces',
  communities: 'bgp.communities',
  localPref: 'bgp.localPref',
  peers: 'bgp.peers',
}

const expected = (field: string, what: string, value: unknown): FieldError => ({
  field,
  message: `must be ${what}, not ${redactUrlsIn(inspect(value))}`,
})

/** Validates each entry by itself. Most entries share a policy, which is validated once. */
export class EntryReader {
  readonly #protocols: Protocols
  /** By JSON text: the policies of the current list, and of the previous list. */
  #policies = new Map<string, PolicyResult>()
  #previous = new Map<string, PolicyResult>()

  constructor(protocols: Protocols) {
    this.#protocols = protocols
  }

  beginList(): void {
    this.#previous = this.#policies
    this.#policies = new Map()
  }

  /** Returns `known` if the entry is unchanged. */
  read(key: string, raw: RawEntry, known?: Entry): Entry | FieldError {
    const policies = shapeError(raw) ?? this.#policiesOf(raw)
    if ('field' in policies) return policies
    const { data, healthCheck } = raw
    const isGroup = raw.addresses !== undefined
    const texts = raw.addresses ?? [raw.address]
    const isSimilar = known?.policies === policies && known.isGroup === isGroup
    const addresses =
      isSimilar && sameList(texts, known.addresses)
        ? known.addresses
        : readAddresses(texts, isGroup, policies)
    if ('field' in addresses) return addresses
    if (!isSimilar || !sameList(addresses, known.addresses) || !isDeepStrictEqual(data, known.data))
      return { key, addresses, isGroup, policies, data, healthCheck }
    known.healthCheck = healthCheck
    return known
  }

  #policiesOf({ nodeSelector, preferredNodes, layer2, bgp }: RawEntry): PolicyResult {
    let text = '{}'
    try {
      if ((nodeSelector ?? preferredNodes ?? layer2 ?? bgp) !== undefined)
        text = JSON.stringify({ nodeSelector, preferredNodes, layer2, bgp })
    } catch (error) {
      return { field: '', message: `is not plain data: ${(error as Error).message}` }
    }
    const result = this.#policies.get(text) ?? this.#previous.get(text) ?? this.#readPolicies(text)
    this.#policies.set(text, result)
    return result
  }

  /** Parsing makes a deep copy: the program may change its objects later. */
  #readPolicies(text: string): PolicyResult {
    const raw: RawEntry = JSON.parse(text)
    const policies = { 4: policyOf(raw, this.#protocols, 4), 6: policyOf(raw, this.#protocols, 6) }
    return policyError({ ...policies[4], ...policies[6] }) ?? policies
  }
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
    preferredNodes = [],
    healthCheck,
  } = entry
  if (addresses !== undefined && !(Array.isArray(addresses) && addresses.length > 0))
    return expected('addresses', 'a list of at least one IP address', addresses)
  if (addresses && address !== undefined)
    return { field: 'addresses', message: 'cannot be combined with address' }
  if (typeof key !== 'string') return expected('key', 'a string', key)
  if (!isRecord(nodeSelector)) return expected('nodeSelector', 'labels or a label selector', nodeSelector)
  if (!Array.isArray(preferredNodes))
    return expected('preferredNodes', 'a list of node names', preferredNodes)
  const message = healthCheck === undefined ? undefined : healthCheckError(healthCheck)
  if (message !== undefined) return { field: 'healthCheck', message }
  for (const protocol of ['layer2', 'bgp'] as const) {
    const options = entry[protocol] ?? false
    if (options === false) continue
    if (!isRecord(options)) return expected(protocol, 'an object or false', options)
    const error = unknownFieldError(protocol, options, protocolFields[protocol])
    if (error) return error
  }
  return undefined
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

function policyError(policy: AddressPolicy): FieldError | undefined {
  if (!policy.layer2 && !policy.bgp)
    return { field: '', message: 'no announcer of this speaker is enabled for it' }
  const [error] = configErrors(poolResources('check', ['192.0.2.1'], policy))
  if (!error) return undefined
  const [, name = ''] = /^spec\.(\w+)/.exec(error.field) ?? []
  return { field: sourceFields[name] ?? error.field, message: error.message }
}
