import type { EventEmitter } from 'eventemitter3'

/** Reports which nodes' hosts are down. Implemented by `HostMonitor` of `carillon/gossip`. */
export interface HostLiveness {
  readonly events: EventEmitter<{
    /** The set of dead or unresponsive hosts has changed. */
    'hosts:changed': () => void
  }>
  /** Names of the nodes whose host is declared dead. */
  dead(): ReadonlySet<string>
  /** Names of the nodes that are currently unresponsive, including the dead nodes. */
  silent(): ReadonlySet<string>
  /**
   * Names of the nodes whose speaker has responded since the host was declared dead. If absent, only the
   * kubelet marks their Pods ready again.
   */
  speaking?(): ReadonlySet<string>
  /** Names of the nodes that have ever responded. If absent, every node that is not silent counts as responsive. */
  known?(): ReadonlySet<string>
}

/** Returns a predicate for the nodes that currently respond. */
export function responsiveNodes(hosts: HostLiveness): (node: string) => boolean {
  const known = hosts.known?.()
  const silent = hosts.silent()
  return node => !silent.has(node) && (known?.has(node) ?? true)
}
