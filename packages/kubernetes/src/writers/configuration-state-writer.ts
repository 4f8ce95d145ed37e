import type { ConfigurationStateStatus, Problem } from '@carillon/model'
import type { Prefixes, PrefixStates } from '@carillon/model/unstable'
import type { Clock } from '@carillon/runtime'
import { resourceTypes } from '../client/resource-type.ts'
import { dhcpLeasesCondition } from '../source/dhcp-lease-reports.ts'
import { prefixesCondition, writePrefixes } from '../source/reported-prefixes.ts'
import { defaultGatewaysCondition, usedAddressesCondition } from '../source/used-addresses.ts'
import { timestamp } from '../timestamp.ts'
import { labelValue } from './labels.ts'
import { StatusObjects, type StatusObjectsOptions } from './status-objects.ts'
import { Writer } from './writer.ts'

/** The component whose ConfigurationState is published. */
export type Component = { readonly type: 'controller' } | { readonly type: 'speaker'; readonly node: string }

/** Options of a `ConfigurationStateWriter`. */
export interface ConfigurationStateOptions extends StatusObjectsOptions {
  readonly component: Component
}

/** MetalLB's condition types. */
const conditionTypes = { controller: 'poolReconcilerValid', speaker: 'configReconcilerValid' } as const

/** Problems beyond this many are counted rather than listed; the API server allows 32 KiB in all. */
const maxListed = 50

const line = ({ kind, namespace, name, field, message }: Problem): string => {
  const object = `${kind} ${namespace === undefined ? '' : `${namespace}/`}${name}`.trim()
  return `${object}${field === '' ? '' : ` ${field}`}: ${message}`.slice(0, 500)
}

/** One line for each error; empty without any. */
function summary(problems: readonly Problem[]): string {
  const errors = problems.filter(({ severity }) => severity === 'error').map(line)
  const rest = errors.length - maxListed
  return [...errors.slice(0, maxListed), ...(rest > 0 ? [`and ${rest} more`] : [])].join('\n')
}

const isStatus = (value: unknown): value is ConfigurationStateStatus =>
  typeof value === 'object' && value !== null

/** Maximum number of reported IPs. A node normally has only a few. */
const maxAddresses = 100

/** The network state that a speaker reports to the controller. */
export interface NodeNetwork {
  /** The IPs on the node's interfaces, except Service IPs: `192.0.2.1/24`. */
  readonly usedAddresses: readonly string[]
  /** The gateways of the node's default routes. @default none */
  readonly defaultGateways?: readonly string[]
  /** The IPv6 prefixes of the interfaces that pools name. */
  readonly prefixes: Prefixes
  /** Which of them are advertised or expired. @default unknown */
  readonly prefixStates?: PrefixStates
  /** The node's DHCP leases for Services, in the format of `leaseText`. @default none */
  readonly leases?: readonly string[]
}

const unknownNetwork: NodeNetwork = { usedAddresses: [], prefixes: new Map() }

/** The API server allows this many characters. */
const maxMessage = 32_768

/** Joins as many texts as fit in a condition message. Other speakers take the leases that do not fit. */
function listed(texts: readonly string[]): string {
  const all = texts.join(', ')
  return all.length <= maxMessage ? all : all.slice(0, all.lastIndexOf(', ', maxMessage))
}

/** The type and message of each condition that reports the node's network state. */
const reports = ({
  usedAddresses,
  defaultGateways = [],
  prefixes,
  prefixStates,
  leases = [],
}: NodeNetwork): readonly (readonly [string, string])[] =>
  [
    [usedAddressesCondition, usedAddresses.slice(0, maxAddresses).join(', ')] as const,
    [defaultGatewaysCondition, listed(defaultGateways)] as const,
    [prefixesCondition, writePrefixes(prefixes, prefixStates)] as const,
    [dhcpLeasesCondition, listed(leases)] as const,
  ].filter(([, message]) => message !== '')

/** The status for a list of problems. `lastTransitionTime` stays while the condition is the same. */
export function configurationStatus(
  component: Component,
  problems: readonly Problem[],
  present: unknown,
  now: Date,
  network: NodeNetwork = unknownNetwork,
): ConfigurationStateStatus {
  const message = summary(problems)
  const valid = message === ''
  const type = conditionTypes[component.type]
  const status = valid ? 'True' : 'False'
  const conditions = isStatus(present) && Array.isArray(present.conditions) ? present.conditions : []
  const since = (name: string, state: string): string =>
    conditions.find(condition => condition.type === name && condition.status === state)?.lastTransitionTime ??
    timestamp(now)
  return {
    result: valid ? 'Valid' : 'Invalid',
    ...(valid ? {} : { errorSummary: message }),
    conditions: [
      {
        type,
        status,
        reason: valid ? 'Reconciled' : 'ConfigurationError',
        message: valid ? 'the configuration is valid and active' : message,
        lastTransitionTime: since(type, status),
      },
      ...reports(network).map(([name, text]) => ({
        type: name,
        status: 'True' as const,
        reason: 'OnInterfaces',
        message: text,
        lastTransitionTime: since(name, 'True'),
      })),
    ],
  }
}

/**
 * Publishes whether this controller or speaker accepts the configuration, as the ConfigurationState
 * `controller` or `speaker-<node>`.
 */
export class ConfigurationStateWriter extends Writer {
  readonly #component: Component
  readonly #clock: Clock
  readonly #name: string
  readonly #objects: StatusObjects
  #problems: readonly Problem[] | undefined
  #network = unknownNetwork
  #summary: string | undefined

  constructor(options: ConfigurationStateOptions) {
    const { component, clock } = options
    const name = component.type === 'controller' ? 'controller' : `speaker-${component.node}`
    const objects = new StatusObjects(options, {
      type: resourceTypes.configurationStates,
      name: 'configuration-state',
      fieldSelector: `metadata.name=${name}`,
      intervalMs: 1000,
    })
    super(objects)
    this.#component = component
    this.#clock = clock
    this.#name = name
    this.#objects = objects
  }

  /** Publishes the errors among these problems; warnings do not count. */
  reconcile(problems: readonly Problem[]): void {
    this.#publish(problems, this.#network)
  }

  /** Publishes the network state of the node. */
  reportNetwork(network: NodeNetwork): void {
    if (this.#problems) this.#publish(this.#problems, network)
    else this.#network = network
  }

  #publish(problems: readonly Problem[], network: NodeNetwork): void {
    this.#problems = problems
    this.#network = network
    const text = `${summary(problems)}\n${reports(network).join('\n')}`
    if (text === this.#summary) return
    this.#summary = text
    const { type } = this.#component
    const labels = {
      'metallb.io/component-type': type,
      ...(this.#component.type === 'speaker'
        ? { 'metallb.io/node-name': labelValue(this.#component.node) }
        : {}),
    }
    const status = (present: unknown): object =>
      configurationStatus(this.#component, problems, present, this.#clock.date(), network)
    this.#objects.reconcile(new Map([[this.#name, { labels, status }]]))
  }
}
