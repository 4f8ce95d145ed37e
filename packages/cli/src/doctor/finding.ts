/** Result of a check. `skipped`: not possible or not applicable; the message says which. */
export type Result = 'ok' | 'warning' | 'error' | 'skipped'

/** A result with its explanation. */
export interface Finding {
  /**
   * Kind of check: `privileges`, `kernel`, `firewall`, `routes`, `gossip`, `strictARP`, `responders`, `bgp`, `clock`,
   * `speaker`, `serviceLB`, `podFailover`, `ports`, `gateway`.
   */
  readonly check: string
  /** A capability, an address, a peer; empty if the check has only one subject. */
  readonly subject: string
  readonly result: Result
  readonly message: string
  /** What to do. With `ok`, a hint in case traffic still fails. Null if there is no advice. */
  readonly advice: string | null
  /** @internal The report shows the finding without `--all`, although it is no problem. */
  readonly isNotable?: true
}

/** Returns a function that makes findings of one kind. */
export const findingsOf =
  (check: string) =>
  (subject: string, result: Result, message: string, advice: string | null = null): Finding => ({
    check,
    subject,
    result,
    message,
    advice,
  })
