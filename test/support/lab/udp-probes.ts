import { execPath } from 'node:process'
import { eventually } from '../eventually.ts'
import type { Lab } from './lab.ts'
import type { LabProcess } from './lab-process.ts'

// Relative to the working directory, because benchmarks run a compiled copy of this file.
const program = 'test/support/programs/udp-probes.mjs'

/** A reply that takes longer counts as an outage. */
const lateMs = 100
/** A little more than the timeout of a probe. */
const finishedMs = 2100

/** All times in this file are those of `Date.now`. */
export interface Probe {
  readonly sentAt: number
  /** Missing if no reply arrived within two seconds. */
  readonly repliedAt?: number
}

/** Starts the echo server for `UdpProbes` on an address of a host. */
export function serveProbes(lab: Lab, host: string, address: string): void {
  lab.launch(host, [execPath, program, 'serve', address])
}

/** A client that opens a UDP flow to the echo server every 20 ms. It stops with the lab. */
export class UdpProbes {
  readonly #process: LabProcess

  private constructor(process: LabProcess) {
    this.#process = process
  }

  /** Launches the client, which sends nothing before `start`. Its start-up thus delays no measurement. */
  static async prepare(lab: Lab, host: string, address: string): Promise<UdpProbes> {
    const client = lab.launch(host, [execPath, program, 'probe', address], { stdio: 'pipe' })
    await eventually(`the probes of ${host}`, () => client.log.startsWith('ready\n') || undefined)
    return new UdpProbes(client)
  }

  start(): void {
    this.#process.child.stdin?.write('start\n')
  }

  /** The finished probes that were sent in a period, in the order of sending. */
  between(from: number, until: number = Number.POSITIVE_INFINITY): readonly Probe[] {
    // The first line is "ready", and the last one is incomplete.
    const lines = this.#process.log.split('\n').slice(1, -1)
    return lines
      .map(line => JSON.parse(line) as Probe)
      .filter(({ sentAt }) => sentAt >= from && sentAt <= until)
      .sort((a, b) => a.sentAt - b.sentAt)
  }

  /** The probes of a period that got no reply. Waits until the last of them has timed out. */
  async lost(from: number, until: number): Promise<readonly Probe[]> {
    await this.#waitForResults(until)
    return this.between(from, until).filter(({ repliedAt }) => repliedAt === undefined)
  }

  /** The total time in a period during which probes got no reply within 100 ms. */
  async outageMs(from: number, until: number): Promise<number> {
    await this.#waitForResults(until)
    const probes = this.between(from, until)
    let total = 0
    for (const [i, { sentAt, repliedAt }] of probes.entries()) {
      const isLate = repliedAt === undefined || repliedAt - sentAt > lateMs
      if (isLate) total += (probes[i + 1]?.sentAt ?? until) - sentAt
    }
    return total
  }

  /** The arrival time of the first reply to a probe that was sent at or after `from`. */
  firstReplyAt(from: number): number | undefined {
    const times = this.between(from).flatMap(({ repliedAt }) => repliedAt ?? [])
    return times.length === 0 ? undefined : Math.min(...times)
  }

  /** A probe that was sent more than the timeout after `until` finishes after all probes up to `until`. */
  async #waitForResults(until: number): Promise<void> {
    await eventually('the results of the probes', () => this.between(until + finishedMs).at(0))
  }
}
