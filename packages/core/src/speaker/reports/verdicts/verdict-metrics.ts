import type { Gauge, Metrics } from '@carillon/runtime'
import { type VipVerdict, verdictSeverity } from './vip-verdict.ts'

/** Every node exports the problems of all VIPs, so their number is limited. */
const maxProblems = 100

/** Exports the number of VIPs by verdict, and a series for each VIP that is down or degraded. */
export class VerdictMetrics {
  readonly #counts: Gauge
  readonly #problems: Gauge
  readonly #byState = new Map(Object.keys(verdictSeverity).map(state => [state, 0]))
  /** The labels of each problem, by address. */
  readonly #labels = new Map<string, Readonly<Record<string, string>>>()
  #exported: readonly Readonly<Record<string, string>>[] = []

  constructor(metrics: Metrics) {
    this.#counts = metrics.gauge('carillon_vips', 'VIPs by their verdict, as this node sees them', [
      'verdict',
    ])
    const help = `A VIP that is down or degraded, as this node sees it; the first ${maxProblems}`
    this.#problems = metrics.gauge('carillon_vip_problem', help, ['ip', 'service', 'verdict', 'cause'])
  }

  /** @param nameOf returns the Service or key of the address */
  replace(
    ip: string,
    before: VipVerdict | undefined,
    after: VipVerdict | undefined,
    nameOf: () => string,
  ): void {
    if (before) this.#byState.set(before.state, (this.#byState.get(before.state) ?? 0) - 1)
    if (after) this.#byState.set(after.state, (this.#byState.get(after.state) ?? 0) + 1)
    // A program that passes an empty `nodes` wants the VIP to be down.
    const isProblem = (after?.state === 'down' || after?.state === 'degraded') && after.cause !== 'noNodes'
    if (isProblem)
      this.#labels.set(ip, { ip, service: nameOf(), verdict: after.state, cause: after.cause ?? '' })
    else this.#labels.delete(ip)
  }

  /** Call after a batch of `replace`. */
  publish(): void {
    for (const [verdict, count] of this.#byState) this.#counts.set(count, { verdict })
    for (const labels of this.#exported) this.#problems.remove(labels)
    const all = [...this.#labels.values()]
    const isDown = ({ verdict }: Readonly<Record<string, string>>): boolean => verdict === 'down'
    this.#exported = [...all.filter(isDown), ...all.filter(labels => !isDown(labels))].slice(0, maxProblems)
    for (const labels of this.#exported) this.#problems.set(1, labels)
  }
}
