import { sameList } from '@carillon/runtime/unstable'
import type { Snapshot } from '../snapshot.ts'
import type { ActiveConfig } from './active-config.ts'
import type { ConfigObjects } from './config-objects.ts'
import { deepFreeze } from './freeze.ts'
import { NodeOverlap } from './node-overlap.ts'
import { Secrets } from './peers/password.ts'
import { type LastValid, noLastValid, type ParseOutcome, readConfig } from './read-config.ts'

/** Nodes change often, but only their names and labels matter here. */
function sameLabels(a: Snapshot['nodes'], b: Snapshot['nodes']): boolean {
  if (a === b) return true
  if (a.length !== b.length) return false
  return a.every((node, i) => {
    const other = b[i] as typeof node
    if (node === other) return true
    const [labels, others] = [node.metadata.labels, other.metadata.labels]
    const keys = Object.keys(labels)
    return (
      node.metadata.name === other.metadata.name &&
      keys.length === Object.keys(others).length &&
      keys.every(key => labels[key] === others[key])
    )
  })
}

interface LastParse {
  readonly objects: ConfigObjects
  /** Only retained if errors removed addresses from pools, because the result then depends on the Services. */
  readonly services: Snapshot['services'] | undefined
  readonly nodes: NodeOverlap
  readonly secrets: Secrets
  readonly read: ParseOutcome
}

/**
 * Parses configurations, and returns the same result while its inputs are unchanged: the `metallb.io`
 * objects, the labels of Nodes if they were needed, the Secrets of peers, and separate passwords. In a new
 * result, unchanged parts of the configuration keep their identity, up to the whole of it.
 *
 * The last valid version of an object stays active while the object is invalid.
 */
export class ConfigParser {
  #last: LastParse | undefined
  #lastValid: LastValid = noLastValid

  parse(snapshot: Snapshot): ActiveConfig {
    const last = this.#last
    const same = last !== undefined && this.#isCurrent(last, snapshot)
    if (same && (last.services ?? snapshot.services) === snapshot.services) return last.read.result
    const { services, endpointSlices: _, ...objects } = snapshot
    const nodes = new NodeOverlap(snapshot.nodes)
    const secrets = new Secrets(snapshot.secrets)
    const before = last?.read.result
    const read = readConfig(objects, services, nodes, secrets, before?.config, this.#lastValid)
    this.#lastValid = read.past
    const result = same && before?.config === read.result.config ? before : deepFreeze(read.result)
    const held = read.lacking ? services : undefined
    this.#last = { objects, services: held, nodes, secrets, read: { ...read, result } }
    return result
  }

  #isCurrent({ objects, nodes, secrets }: LastParse, snapshot: Snapshot): boolean {
    // The named fields are irrelevant, or only partly relevant. Any change to the remaining lists requires a
    // new parse.
    const {
      nodes: lastNodes,
      namespaces: _namespaces,
      secrets: lastSecrets,
      passwords,
      usedAddresses: _usedAddresses,
      defaultGateways: _defaultGateways,
      prefixes: _prefixes,
      expiredPrefixes: _expiredPrefixes,
      leases: _leases,
      ...lists
    } = objects
    const names = Object.keys(lists) as (keyof typeof lists)[]
    if (!names.every(name => sameList(lists[name], snapshot[name]))) return false
    if (passwords !== snapshot.passwords) return false
    if (nodes.consulted && !sameLabels(lastNodes, snapshot.nodes)) return false
    return lastSecrets === snapshot.secrets || secrets.sameLookups(new Secrets(snapshot.secrets))
  }
}

/**
 * Parses resources into a frozen configuration in name order, omitting only the invalid parts. The problems
 * of the snapshot come first, followed by new problems sorted by kind, name and field.
 */
export function parseConfig(snapshot: Snapshot): ActiveConfig {
  return new ConfigParser().parse(snapshot)
}
