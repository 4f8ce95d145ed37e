import type { NodeFacts, Plan } from '@carillon/model'
import { SegmentIndex, segmentsOf } from '@carillon/model/unstable'
import type { Counter, Gauge, Labels, Metrics } from '@carillon/runtime'
import { listed, sameList, signOf } from '@carillon/runtime/unstable'
import { describeSign } from '../forwarding-signs.ts'
import type { SpeakerEvent } from '../speaker-event.ts'
import { formatRange } from './eligibility/format-range.ts'

/** Address ranges (`a-b`) whose health check fails, each with the result of the check, which may be empty. */
type Failures = ReadonlyMap<string, string>

const none: Failures = new Map()

/** Maximum number of ranges, and of results, listed in a message. */
const maxListed = 3

/** The backends of a drained node are expected to stop, so its checks do not count. */
const failuresOf = (facts: NodeFacts | undefined): Failures =>
  facts?.inability?.drained ? none : (facts?.inability?.unserved ?? none)

/**
 * The entries of `failures` with a first or last address that `others` does not cover. The bounds of a range
 * also change when a Service is added or removed, so ranges are not compared as text.
 */
function notCovered(failures: Failures, others: Failures): Failures {
  const ranges = new SegmentIndex(others.keys())
  const isCovered = (range: string): boolean =>
    others.has(range) || range.split('-').every(address => ranges.has(address))
  return new Map([...failures].filter(([range]) => !isCovered(range)))
}

const rangesText = (failures: Failures, plan: Plan): string =>
  listed(
    [...failures.keys()].map((range, i) => formatRange(range, i < maxListed ? plan : undefined)),
    maxListed,
  )

/** The addresses of a plan in these ranges. Most failures concern single addresses, which need no search. */
function addressesIn(ranges: ReturnType<typeof segmentsOf>, { addresses }: Plan): readonly string[] {
  if (ranges.every(({ first, last }) => first === last))
    return ranges.map(({ text }) => text.split('-')[0] as string)
  const index = new SegmentIndex(ranges.map(({ text }) => text))
  return [...addresses.keys()].filter(address => index.has(address))
}

const keyOf = ({ service, ip, strict }: Labels): string => `${service} ${ip} ${strict}`

const signIn = (failures: Failures): ReturnType<typeof signOf> =>
  [...failures.values()].map(signOf).find(Boolean)

/** Whether an event about this node's priority only repeats a `healthCheckFailed` or `healthCheckPassed`. */
export const repeatsHealthEvent = ({ type, detail }: SpeakerEvent): boolean =>
  (type === 'stoodDown' || type === 'standsAgain') && detail !== undefined

/** Reports the health checks of all nodes as events, and those of this node as metrics. */
export class HealthReport {
  readonly #node: string
  readonly #report: (event: Omit<SpeakerEvent, 'at'>) => void
  readonly #failingGauge: Gauge
  readonly #failureCounter: Counter
  /** By node; only nodes with failures. */
  readonly #failures = new Map<string, Failures>()
  /** By `keyOf`. */
  #series: ReadonlyMap<string, Labels> = new Map()
  /** The inputs of `#series`. */
  #published: readonly unknown[] = []

  constructor(node: string, metrics: Metrics, report: (event: Omit<SpeakerEvent, 'at'>) => void) {
    this.#node = node
    this.#report = report
    this.#failingGauge = metrics.gauge(
      'carillon_health_check_failing',
      '1 while a health check for the address fails on this node. A strict check raises no alert while another node serves the VIP',
      ['service', 'ip', 'strict'],
    )
    this.#failureCounter = metrics.counter(
      'carillon_health_check_failures_total',
      'Times that health checks on this node began to fail',
    )
    this.#failureCounter.inc({}, 0)
  }

  update(plan: Plan, alive: ReadonlySet<string> | undefined): void {
    const isAlive = (name: string): boolean => alive?.has(name) ?? true
    // A node that is down has not recovered, and its checks are reported again when it returns.
    for (const name of this.#failures.keys()) if (!isAlive(name)) this.#failures.delete(name)
    for (const [name, facts] of plan.nodes) if (isAlive(name)) this.#compare(name, facts, plan)
    this.#publish(plan)
  }

  #compare(node: string, facts: NodeFacts, plan: Plan): void {
    const [before, now] = [this.#failures.get(node) ?? none, failuresOf(facts)]
    if (now === before) return
    if (now.size > 0) this.#failures.set(node, now)
    else this.#failures.delete(node)
    const failed = notCovered(now, before)
    const signBefore = signIn(before)
    const sign = signIn(now)
    if (failed.size > 0 && node === this.#node) this.#failureCounter.inc()
    if (sign && sign !== signBefore)
      this.#report({ type: 'healthCheckFailed', node, message: `${node} ${describeSign(sign)}` })
    else if (failed.size > 0 && !signIn(failed)) {
      const results = [...new Set(failed.values())].filter(Boolean).slice(0, maxListed).join('; ')
      const message = `health check failed on ${node} for ${rangesText(failed, plan)}${results && `: ${results}`}`
      this.#report({ type: 'healthCheckFailed', node, message })
    }
    if (now.size === 0 && before.size > 0 && !facts.inability?.drained)
      this.#report({
        type: 'healthCheckPassed',
        node,
        message: signBefore ? `${node} has normal priority again` : `health checks pass on ${node} again`,
      })
  }

  #publish(plan: Plan): void {
    const own = this.#failures.get(this.#node)
    const strict = plan.nodes.get(this.#node)?.inability?.strict
    const inputs = own ? [own, strict, plan.addresses, plan.services] : []
    if (sameList(inputs, this.#published)) return
    this.#published = inputs
    const ranges = segmentsOf(own?.keys() ?? [])
    const strictRanges = new SegmentIndex(strict)
    const series = addressesIn(ranges, plan).flatMap(ip =>
      (plan.addresses.get(ip)?.services ?? []).map(key => ({
        service: plan.services.get(key)?.entryKey ?? key,
        ip,
        // The check of a database primary fails on each healthy replica, so the alert leaves strict checks out.
        ...(strictRanges.has(ip) && { strict: 'true' }),
      })),
    )
    const before = this.#series
    this.#series = new Map(series.map(labels => [keyOf(labels), labels]))
    for (const [key, labels] of before) if (!this.#series.has(key)) this.#failingGauge.remove(labels)
    for (const [key, labels] of this.#series) if (!before.has(key)) this.#failingGauge.set(1, labels)
  }
}
