import { seededRandom } from '@carillon/core/testing'
import { type Fault, faultText, type Round, type SourceName, type Undo } from './fault.ts'
import { injectFault } from './inject-fault.ts'
import { pause } from './pause.ts'
import { schedule } from './schedule.ts'
import { SoakLab } from './soak-lab.ts'
import type { SoakProcess } from './soak-process.ts'
import { arpViolations, everyAddress, ownerDisagreements, routeViolations } from './violations.ts'

/** Number of IPs that are probed repeatedly during a fault. */
const sampled = 25

/** Time allowed for convergence after a fault starts or ends. */
const boundSeconds = 20

/** Memory limit for a speaker with 1,000 IPs. */
const maxKilobytes = 260_000

/** Allowed memory growth of the long-lived node from the second to the last quarter of its uptime, in kilobytes. */
const maxGrowthKilobytes = 30_000

/** Seconds of uptime after which growth cannot be warm-up any more. */
const matureSeconds = 600

/** The statistics of a soak run. */
export interface SoakResult {
  readonly rounds: number
  /** The number of checks so far. */
  readonly checks: number
  /** How often each kind of fault occurred, alone or combined. */
  readonly faults: ReadonlyMap<string, number>
  /** Convergence times in milliseconds after a fault started (`struck`) and ended (`over`), by kind. */
  readonly settled: ReadonlyMap<string, readonly { readonly struck: number; readonly over: number }[]>
  /** Memory of the long-lived node in kilobytes: first sample, average of each quarter of its uptime, last sample. */
  readonly memory: readonly number[]
}

/** Injects a schedule of faults into a lab. A failure includes the fault history and each process's diagnostics. */
export class Soak {
  readonly #lab: SoakLab
  readonly #source: SourceName
  readonly #seed: number
  readonly #print: (line: string) => void
  readonly #random: () => number
  readonly #history: string[] = []
  readonly #faults = new Map<string, number>()
  readonly #settled = new Map<string, { struck: number; over: number }[]>()
  #checks = 0
  #startedAt = 0

  constructor(lab: SoakLab, source: SourceName, seed: number, print: (line: string) => void) {
    this.#lab = lab
    this.#source = source
    this.#seed = seed
    this.#print = print
    // A separate random stream from the schedule's, which must not depend on this machine's speed.
    this.#random = seededRandom(seed ^ 0x5eed)
  }

  async run(seconds: number): Promise<SoakResult> {
    const lab = this.#lab
    const [longLived = ''] = SoakLab.names
    const rounds = schedule(this.#seed, this.#source, SoakLab.names, longLived)
    this.#startedAt = performance.now()
    try {
      for (const node of lab.healthy) await node.ready()
      this.#print(`${this.#second()}: all nodes run`)
      await this.#converge('the start', everyAddress, 60)
      this.#print(`${this.#second()}: all is right`)
      const end = performance.now() + seconds * 1000
      for (let done = 0; ; done++) {
        if (performance.now() > end) return this.#result(done, lab.node(longLived).process)
        await this.#round(rounds.next().value)
      }
    } catch (error) {
      throw new Error(await this.#report(error), { cause: error })
    }
  }

  async #round(round: Round): Promise<void> {
    const lab = this.#lab
    const text = round.map(faultText).join(', ')
    this.#history.push(`${this.#second()}: ${text}`)
    for (const process of lab.programs) process.expireAllowedErrors()
    const from = performance.now()
    let undo: Undo[] = []
    for (const fault of round) undo.push(await injectFault(lab, fault))
    const sample = this.#sample()
    const struck = await this.#converge(text, sample)
    while (performance.now() < from + Math.max(...round.map(({ ms }) => ms))) {
      await this.#converge(`${text}, still`, sample)
      await pause(50)
    }
    let over = 0
    while (undo.length > 0) {
      const next = await Promise.all(undo.map(end => end()))
      over = Math.max(over, await this.#converge(`the end of ${text}`, sample))
      undo = next.flatMap(one => one ?? [])
    }
    await this.#converge(`the end of ${text}, over all addresses`, everyAddress)
    await this.#agreed(text, this.#sample().slice(0, 3))
    this.#checkMemory()
    this.#note(round, struck, over)
    this.#print(
      `${this.#second()}: ${text}: converged ${struck} ms after the fault, and ${over} ms after its end`,
    )
  }

  /** Waits until ARP replies and BGP routes match the desired state, and returns the elapsed milliseconds. */
  async #converge(after: string, sample: readonly string[], seconds = boundSeconds): Promise<number> {
    return this.#until(after, seconds, async () => [
      ...(await arpViolations(this.#lab, sample)),
      ...(await routeViolations(this.#lab)),
    ])
  }

  async #agreed(after: string, sample: readonly string[]): Promise<void> {
    await this.#until(`the end of ${after}`, boundSeconds, () => ownerDisagreements(this.#lab, sample))
  }

  async #until(after: string, seconds: number, check: () => Promise<readonly string[]>): Promise<number> {
    const from = performance.now()
    for (;;) {
      this.#assertHealthy()
      const violations = await check()
      this.#checks++
      const took = Math.round(performance.now() - from)
      if (violations.length === 0) return took
      if (took > seconds * 1000) {
        const [shown, more] = [violations.slice(0, 10), violations.length - 10]
        throw new Error(
          `${took} ms after ${after}:\n  ${shown.join('\n  ')}${more > 0 ? `\n  and ${more} more` : ''}`,
        )
      }
      await pause(30)
    }
  }

  /** Throws if a process has exited unexpectedly or logged an unexpected error. */
  #assertHealthy(): void {
    for (const process of this.#lab.programs) {
      process.readLog()
      const { unexpectedExits, unexpectedErrors } = process
      const [first] = [...unexpectedExits, ...unexpectedErrors]
      if (first !== undefined) throw new Error(first)
    }
  }

  #checkMemory(): void {
    for (const process of this.#lab.programs) {
      process.sampleMemory()
      const kilobytes = process.memory.at(-1)?.kilobytes ?? 0
      if (kilobytes > maxKilobytes) throw new Error(`${process.name} holds ${kilobytes} kB`)
    }
  }

  #result(rounds: number, longLived: SoakProcess): SoakResult {
    const life = longLived.memory.at(-1)?.second ?? 0
    const quarters = [0, 1, 2, 3].map(quarter => averageMemory(longLived, quarter))
    const growth = (quarters[3] ?? 0) - (quarters[1] ?? 0)
    if (life > matureSeconds && growth > maxGrowthKilobytes)
      throw new Error(`${longLived.name} has grown by ${growth} kB within ${Math.round(life)} s`)
    const at = (i: number): number => longLived.memory.at(i)?.kilobytes ?? 0
    return {
      rounds,
      checks: this.#checks,
      faults: this.#faults,
      settled: this.#settled,
      memory: [at(0), ...quarters, at(-1)],
    }
  }

  #note(round: readonly Fault[], struck: number, over: number): void {
    const kind = round.map(fault => fault.kind).join(' + ')
    for (const fault of round) this.#faults.set(fault.kind, (this.#faults.get(fault.kind) ?? 0) + 1)
    const known = this.#settled.get(kind) ?? []
    known.push({ struck, over })
    this.#settled.set(kind, known)
  }

  #sample(): readonly string[] {
    return Array.from(
      { length: sampled },
      () => everyAddress[Math.floor(this.#random() * everyAddress.length)] as string,
    )
  }

  #second(): string {
    return `${((performance.now() - this.#startedAt) / 1000).toFixed(1)} s`
  }

  async #report(error: unknown): Promise<string> {
    const nodes = await Promise.all([...this.#lab.nodes.values()].map(node => node.report()))
    const others = this.#lab.source.processes.map(process => process.report())
    const message = error instanceof Error ? error.message : String(error)
    return [
      message,
      `To reproduce: npm run soak -- --source ${this.#source} --seed ${this.#seed}. Recent faults, newest last:`,
      ...this.#history.slice(-30).map(line => `  ${line}`),
      ...nodes,
      ...others,
    ].join('\n')
  }
}

/** Returns a process's average memory in kilobytes during a quarter (0 to 3) of its uptime. */
function averageMemory({ memory }: SoakProcess, quarter: number): number {
  const life = memory.at(-1)?.second ?? 0
  const part = memory.filter(
    ({ second }) => second * 4 >= quarter * life && second * 4 <= (quarter + 1) * life,
  )
  return Math.round(part.reduce((sum, { kilobytes }) => sum + kilobytes, 0) / Math.max(1, part.length))
}
