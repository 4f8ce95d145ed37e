import type { CarillonError } from '@carillon/runtime'
import { causeOf } from '../causes.ts'

/** The key by which failures are deduplicated: per resource, per credentials error, or one key for a server outage. */
function groupOf(resource: string, { code }: CarillonError): string {
  const cause = causeOf(code)
  if (cause === 'kind' || cause === 'request') return `${code} ${resource}`
  return cause === 'credentials' ? code : 'server'
}

/** Groups failures by cause: each is reported once, however many resources and attempts it affects. */
export class Outages {
  readonly #causes = new Map<string, string>()
  readonly #reported = new Set<string>()

  /**
   * Records a failure and returns whether to report it. Not reported: a cause that was already reported, a
   * single broken connection, and a single throttled request.
   *
   * @param synced whether the resource was listed before
   */
  failed(resource: string, error: CarillonError, attempts: number, synced: boolean): boolean {
    const cause = groupOf(resource, error)
    if (this.#causes.get(resource) !== cause) this.recovered(resource)
    this.#causes.set(resource, cause)
    const mayBeBrief = cause === 'server' && (synced || error.code === 'API_BUSY')
    if (this.#reported.has(cause) || (mayBeBrief && attempts < 2)) return false
    this.#reported.add(cause)
    return true
  }

  /** Records a recovery. Returns whether it ended a cause that was reported. */
  recovered(resource: string): boolean {
    const cause = this.#causes.get(resource)
    if (cause === undefined) return false
    this.#causes.delete(resource)
    if ([...this.#causes.values()].includes(cause)) return false
    return this.#reported.delete(cause)
  }
}
