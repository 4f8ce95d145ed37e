import { voteLifetimeMs } from '../timeouts.ts'

interface SuspicionReport {
  readonly at: number
  /** The suspect's incarnation, as the reporter knows it. */
  readonly incarnation: number
}

/** The suspicions that watchers have reported, by suspect and by reporter. */
export class SuspicionReports {
  readonly #reports = new Map<string, Map<string, SuspicionReport>>()

  add(member: string, by: string, report: SuspicionReport): void {
    const reports = this.#reports.get(member)
    if (reports) reports.set(by, report)
    else this.#reports.set(member, new Map([[by, report]]))
  }

  withdraw(member: string, by: string): void {
    this.#reports.get(member)?.delete(by)
  }

  /** Removes all reports about a member. */
  forget(member: string): void {
    this.#reports.delete(member)
  }

  /** Whether any reporter other than `except` currently suspects `member`. */
  hasOtherReporter(member: string, except: string, now: number): boolean {
    for (const [by, { at }] of this.#reports.get(member) ?? [])
      if (by !== except && now - at <= voteLifetimeMs) return true
    return false
  }

  /** Whether `by` currently suspects `member` at `incarnation` or higher. */
  hasReport(member: string, by: string, incarnation: number, now: number): boolean {
    const report = this.#reports.get(member)?.get(by)
    return report !== undefined && now - report.at <= voteLifetimeMs && report.incarnation >= incarnation
  }

  /** The highest incarnation in the reports about a member, at least `incarnation`. */
  highestIncarnation(member: string, incarnation: number): number {
    const reports = [...(this.#reports.get(member)?.values() ?? [])]
    return Math.max(incarnation, ...reports.map(report => report.incarnation))
  }
}
