import type { Plan } from '@carillon/model'
import type { Clock, Gauge, Member, Membership, Metrics } from '@carillon/runtime'
import type { SpeakerEvent } from '../speaker-event.ts'

export interface NodeReportOptions {
  readonly node: string
  readonly clock: Clock
  readonly metrics: Metrics
  readonly membership: Membership | undefined
  readonly standalone: boolean
  readonly report: (event: Omit<SpeakerEvent, 'at'>) => void
}

/** How long a node that does not return is reported as down. Without Node objects, nothing else shows that it was removed. */
const retentionMs = 24 * 3_600_000

/** A peer that failed or left. */
interface Absence {
  readonly address: string
  readonly isDown: boolean
  readonly cancelExpiry: () => void
}

/**
 * Reports peers that go down, leave and return, as events and the `carillon_node_down` metric. Gossip reaps a
 * dead member within minutes; here it stays down until it returns, its Node object is deleted, or
 * `retentionMs` has passed.
 */
export class NodeReport implements Disposable {
  readonly #options: NodeReportOptions
  readonly #downGauge: Gauge
  readonly #absent = new Map<string, Absence>()
  readonly #justLeft = new Set<string>()
  #alive: ReadonlySet<string> = new Set()

  constructor(options: NodeReportOptions) {
    this.#options = options
    const help = '1 while this node sees the peer as down'
    this.#downGauge = options.metrics.gauge('carillon_node_down', help, ['peer'])
  }

  /** Adds the failed peers that gossip has reaped to a list of members. */
  withReaped(members: readonly Member[]): readonly Member[] {
    const listed = new Set(members.map(({ name }) => name))
    const reaped = [...this.#absent].filter(([name, { isDown }]) => isDown && !listed.has(name))
    return [...members, ...reaped.map(([name, { address }]): Member => ({ name, address, liveness: 'dead' }))]
  }

  /** Whether a peer left gracefully in the latest `update`. */
  readonly hasLeft = (name: string): boolean => this.#justLeft.has(name)

  update(alive: ReadonlySet<string> | undefined, { nodes }: Pick<Plan, 'nodes'>): void {
    this.#justLeft.clear()
    if (!alive) return
    const { node, membership, standalone, report } = this.#options
    const before = this.#alive
    this.#alive = alive
    const isDeleted = (name: string): boolean =>
      !(standalone && membership) && nodes.get(name)?.labels === undefined
    const remaining = `${alive.size} ${alive.size === 1 ? 'node is' : 'nodes are'} up`
    for (const name of before) {
      if (alive.has(name) || name === node) continue
      const { address = '', liveness } = membership?.members().find(member => member.name === name) ?? {}
      const isDown = membership?.alive() ? liveness !== 'left' : !isDeleted(name)
      const cancelExpiry = this.#options.clock.after(retentionMs, () => this.#forget(name))
      this.#absent.set(name, { address, isDown, cancelExpiry })
      if (isDown) this.#downGauge.set(1, { peer: name })
      else this.#justLeft.add(name)
      const message = `${name} ${isDown ? 'is down' : 'left the cluster'}; ${remaining}`
      report({ type: isDown ? 'nodeDown' : 'nodeLeft', node: name, message })
    }
    for (const name of this.#absent.keys()) {
      if (alive.has(name))
        report({ type: 'nodeUp', node: name, message: `${name} is up again; ${remaining}` })
      if (alive.has(name) || isDeleted(name)) this.#forget(name)
    }
  }

  #forget(name: string): void {
    this.#absent.get(name)?.cancelExpiry()
    this.#absent.delete(name)
    this.#downGauge.remove({ peer: name })
  }

  [Symbol.dispose](): void {
    for (const name of this.#absent.keys()) this.#forget(name)
  }
}
