import type { VirtualAddress } from '@carillon/library'

export const nodeNames: readonly string[] = ['a', 'b', 'c', 'd', 'e']

/** An interface that only one node has, and the prefix of its subnet. */
export const dmz = { node: 'b', link: 'dmz0', prefix: '10.7' } as const

/** The prefix of the VIPs with `layer2: false`, which only BGP announces. */
export const anycastPrefix = '10.6'

/** An entry of `setAddresses` as plain data. */
export interface Entry
  extends Pick<VirtualAddress, 'nodes' | 'preferredNodes' | 'strictHealthCheck' | 'data' | 'layer2' | 'bgp'> {
  readonly key: string
  readonly addresses: readonly string[]
  /** The label that `nodeSelector` requires. */
  readonly zone?: string | undefined
  /** The name of the health check. Entries with the same name share one function. */
  readonly check?: string | undefined
}

/** `replace` deletes a key and assigns its IPs to a new key in the same list. `rename` does so without any other change. */
export type ListAction =
  | { readonly kind: 'add' | 'edit' | 'rename' | 'replace'; readonly entry: Entry }
  | { readonly kind: 'remove'; readonly addresses: readonly string[] }

export type Action =
  | ListAction
  | { readonly kind: 'fail' | 'recover'; readonly node: string; readonly check: string }
  | { readonly kind: 'label'; readonly node: string; readonly zone: string }
  | { readonly kind: 'drain' | 'undrain' | 'stop' | 'start'; readonly node: string }

export type Step = Action & {
  /** The time since the previous step. A `start` also waits until the node has stopped. @default until all steps have settled */
  readonly afterMs?: number | undefined
  /** When each node receives the new list or labels. @default 0 */
  readonly lagMs?: Readonly<Record<string, number>> | undefined
}

export interface Options {
  readonly sticky?: boolean | undefined
  readonly spread?: boolean | undefined
  readonly holdDownMs?: number | undefined
  /** Each list has a revision. */
  readonly revisions?: boolean | undefined
  /** Each list has new functions for the same health checks. */
  readonly newClosures?: boolean | undefined
  /** The duration of a health check. Every second check takes half as long. */
  readonly checkMs?: number | undefined
  /** The speakers have a BGP session with a router. */
  readonly bgp?: boolean | undefined
  /** With `bgp`: the speakers are in another AS than the router. */
  readonly ebgp?: boolean | undefined
  /** With `bgp`: the session also carries the IPv6 VIPs. */
  readonly dualStack?: boolean | undefined
  readonly gracefulRestart?: boolean | undefined
}

/** A cluster, and the routine work on it. No step is a fault of a node or of the network. */
export interface Scenario extends Options {
  readonly seed: number
  /** The nodes that run before the first step. */
  readonly nodes: readonly string[]
  /** The label of each node. */
  readonly zones?: Readonly<Record<string, string>> | undefined
  /** The checks that fail before the first step, as `check@node`. */
  readonly failing?: readonly string[] | undefined
  readonly entries: readonly Entry[]
  readonly steps: readonly Step[]
}

export function isListAction(action: { readonly kind: string }): action is ListAction {
  return ['add', 'edit', 'rename', 'replace', 'remove'].includes(action.kind)
}

export function addressesOf(action: ListAction): readonly string[] {
  return action.kind === 'remove' ? action.addresses : action.entry.addresses
}

/** Every VIP that is listed at some time. */
export function vipsOf({ entries, steps }: Scenario): readonly string[] {
  const initial = entries.flatMap(entry => entry.addresses)
  const later = steps.flatMap(step => (isListAction(step) ? addressesOf(step) : []))
  return [...new Set([...initial, ...later])]
}
