import type { ChildProcess } from 'node:child_process'
import { createInterface } from 'node:readline'

/** The impact of a fault on a client. Times are in milliseconds. */
export interface Outage {
  /** Longest interval between the send times of two consecutive answered probes, at or after the fault. */
  readonly gapMs: number
  /** Unanswered probes after the fault. */
  readonly lost: number
  /** From the fault to the first probe that another node answered; undefined when none did. */
  readonly otherMs: number | undefined
  /** How often the answering node changed. */
  readonly changes: number
}

/** The monotonic clock that probes are stamped with, in milliseconds. */
export const monotonic = (): number => Number(process.hrtime.bigint()) / 1e6

/** A probe: its send time, and the node and time of the first reply. */
export interface Probe {
  readonly at: number
  node?: string
  answeredAt?: number
}

/** Parses the output of `answers ask`: the send time of each probe, and the node that answered it. */
export class ProbeClient {
  readonly #process: ChildProcess
  readonly #probes: Probe[] = []
  #node: string | undefined
  #since = 0
  #last = 0

  /** @param process a running `answers ask` */
  constructor(process: ChildProcess) {
    this.#process = process
    if (!process.stdout) throw new TypeError('the stdout of the probe client must be a pipe')
    createInterface(process.stdout).on('line', line => this.#read(line))
  }

  /** All probes so far, in the order in which they were sent. */
  get probes(): readonly Probe[] {
    return this.#probes
  }

  #read(line: string): void {
    const [kind, number, ns, name] = line.split(' ')
    const at = Number(ns) / 1e6
    if (kind === '>') this.#probes.push({ at })
    else if (kind === '<' && name !== undefined) {
      const probe = this.#probes[Number(number)]
      if (probe) {
        probe.node ??= name
        probe.answeredAt ??= at
      }
      if (this.#node !== name || at - this.#last > 100) this.#since = at
      this.#node = name
      this.#last = at
    }
  }

  /** Returns the node that has been answering without a gap for at least `ms`, if any. */
  steady(ms: number): string | undefined {
    const now = monotonic()
    return now - this.#last < 100 && now - this.#since >= ms ? this.#node : undefined
  }

  /** Counts the answered probes sent since `since`, by node. */
  answering(since: number): ReadonlyMap<string, number> {
    const counts = new Map<string, number>()
    for (const { at, node } of this.#probes)
      if (at >= since && node !== undefined) counts.set(node, (counts.get(node) ?? 0) + 1)
    return counts
  }

  /** Summarizes the probes sent between `faultAt` and `until`. Choose `until` so that no reply is still in flight. */
  outage(faultAt: number, until: number): Outage {
    const owner = this.#probes.findLast(({ at, node }) => at < faultAt && node !== undefined)
    let last = owner
    let gapMs = 0
    let lost = 0
    let changes = 0
    let otherMs: number | undefined
    for (const probe of this.#probes) {
      if (probe.at < faultAt || probe.at > until) continue
      if (probe.node === undefined) {
        lost++
        continue
      }
      if (last) gapMs = Math.max(gapMs, probe.at - last.at)
      if (last && probe.node !== last.node) changes++
      if (owner && probe.node !== owner.node) otherMs ??= probe.at - faultAt
      last = probe
    }
    if (last)
      gapMs = Math.max(gapMs, (this.#probes.findLast(({ at }) => at <= until)?.at ?? last.at) - last.at)
    return { gapMs, lost, otherMs, changes }
  }

  end(): void {
    this.#process.kill('SIGKILL')
  }
}
