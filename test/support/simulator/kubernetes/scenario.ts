/** A LoadBalancer Service. */
export interface Service {
  /** The last byte of its VIP. */
  readonly id: number
  /** The numbers of the nodes that run a replica, from 1. */
  readonly pods: readonly number[]
  readonly policy: 'Cluster' | 'Local'
  /** Announces the VIP by BGP instead of layer 2. */
  readonly bgp?: boolean
  /** Its Pods have the addresses of their nodes, so they need no Pod routes. No seed draws this. */
  readonly hostNetwork?: boolean
  /** The name of its sync group. No seed draws this. */
  readonly syncGroup?: string
  /** Stricter than the invariants, for a scenario about one rule. No seed draws this. */
  readonly expected?: readonly Expectation[]
}

/** The nodes that must get the requests for a VIP in a period, in milliseconds after the cluster has formed. */
export interface Expectation {
  readonly from: number
  readonly until: number
  /** In ascending order. If empty, no node may announce the VIP. */
  readonly nodes: readonly number[]
}

export type FaultKind =
  | 'loseApiServer'
  | 'apiOutage'
  | 'deadKubeProxy'
  | 'reboot'
  | 'cordon'
  | 'exclude'
  | 'stop'
  | 'kill'
  | 'blockMainThread'
  | 'removeService'
  | 'replacePods'
  | 'moveHealthPort'
  | 'unplug'
  | 'loseRouter'
  | 'evictPods'

/** A fault, or a step of routine work. */
export interface Fault {
  readonly kind: FaultKind
  /** From 1. The kinds that affect the whole cluster ignore it. */
  readonly node: number
  /** Milliseconds after the cluster has formed. */
  readonly at: number
  readonly ms: number
  /** After a `reboot`: how long the node has no routes to the Pods of other nodes. */
  readonly withoutRoutesMs?: number
  /** With `evictPods`: the node on which the replacements are ready at once. */
  readonly to?: number
}

export interface KubernetesScenario {
  readonly kubernetes: true
  readonly seed: number
  readonly nodes: number
  readonly services: readonly Service[]
  readonly faults: readonly Fault[]
  readonly sticky?: boolean
  readonly spread?: boolean
  readonly holdDownMs?: number
  readonly avoidCordoned?: boolean
  readonly ignoreExcludeLb?: boolean
  /** Another service proxy forwards, so kube-proxy's health port is closed on all nodes. */
  readonly withoutKubeProxy?: boolean
  /** The number of one node that has another service proxy, although its peers run kube-proxy. */
  readonly otherProxyOn?: number
  /** Packets to an unreachable API server are dropped instead of refused. */
  readonly dropsApiPackets?: boolean
}

export const nodeName = (number: number): string => `n${number}`
export const vipOf = ({ id, bgp }: Service): string => (bgp ? `10.7.0.${id}` : `10.9.1.${id}`)

/** Omits the options that are off. */
export const toJson = (scenario: KubernetesScenario): string =>
  JSON.stringify(scenario, (key, value) =>
    value || ['at', 'from', 'seed'].includes(key) ? value : undefined,
  )
