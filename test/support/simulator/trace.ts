import type { Clock, Logger } from '@carillon/core'
import { type FaultTime, noFaultTime } from './checkers/fault-time.ts'

export interface Violation {
  readonly invariant: string
  /** Seconds after the cluster has formed. */
  readonly at: number
  readonly message: string
}

interface ErrorFields {
  readonly err?: Error & { readonly code?: string }
  readonly stallTimeoutMs?: number
}

/** The timeline of a run, with its violations and the states that it reached. */
export class Trace {
  readonly lines: string[] = []
  /** The first violation of each invariant. */
  readonly violations: Violation[] = []
  /** The documented exceptions that explain a violated invariant. */
  readonly exceptions = new Set<string>()
  readonly states = new Set<string>()
  readonly faultTime: FaultTime = noFaultTime()
  readonly #clock: Clock
  readonly #origin: number
  readonly #hasLogs: boolean

  constructor(clock: Clock, origin: number, hasLogs: boolean) {
    this.#clock = clock
    this.#origin = origin
    this.#hasLogs = hasLogs
  }

  get #seconds(): number {
    return Math.round(this.#clock.now() - this.#origin) / 1000
  }

  add(text: string): void {
    this.lines.push(`${this.#seconds.toFixed(3).padStart(8)} ${text}`)
  }

  violate(invariant: string, message: string): void {
    if (this.violations.some(known => known.invariant === invariant)) return
    this.violations.push({ invariant, at: this.#seconds, message })
    this.add(`VIOLATION ${invariant}: ${message}`)
  }

  except(name: string, message: string): void {
    if (!this.exceptions.has(name)) this.add(`EXCEPTION ${name}: ${message}`)
    this.exceptions.add(name)
  }

  /** The logger of a node. An error is a violation, except that of a leader without a link, and the report of a stall. */
  logger(node: string): Logger {
    const write = (fields: object, message: string): void => {
      if (this.#hasLogs) this.add(`    ${node}: ${message} ${JSON.stringify(fields)}`)
    }
    const log = {
      isLevelEnabled: (level: string) => level === (this.#hasLogs ? 'debug' : 'info'),
      trace() {},
      debug: write,
      info: write,
      warn: write,
      error: ({ err, stallTimeoutMs }: ErrorFields, message: string): void => {
        if (err?.code === 'CANNOT_ANNOUNCE') this.add(`  ${node}: ${err.message}`)
        else if (stallTimeoutMs !== undefined) this.add(`  ${node}: ${message}`)
        else this.violate('error', `${node}: ${message}: ${err?.message}`)
      },
      child: () => log,
    }
    return log
  }
}
