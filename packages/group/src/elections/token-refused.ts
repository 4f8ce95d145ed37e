import { CarillonError } from '@carillon/runtime'

/**
 * Thrown by a task when its store rejects the fencing token. The term ends, and the next term, on any member, gets a
 * higher token than the store has seen.
 *
 * @example
 * ```ts
 * import { join, TokenRefused } from 'carillon'
 *
 * const group = await join({ peers: ['10.0.0.2'], keyFile: 'gossip.key' })
 * group.lead('mail-queue', async ({ token }) => {
 *   const answer = await fetch(`http://10.0.0.9/next?token=${token}`)
 *   if (answer.status === 409) throw new TokenRefused(Number(await answer.text()))
 * })
 * ```
 */
export class TokenRefused extends CarillonError {
  /** The highest token that the store has seen. */
  readonly token: number

  /** Throws a `TypeError` unless `token` is a non-negative safe integer. */
  constructor(token: number) {
    if (!Number.isSafeInteger(token) || token < 0)
      throw new TypeError(
        `TokenRefused takes the token that the store has seen, a whole number, not ${token}`,
      )
    super('TOKEN_REFUSED', `the store has seen the larger token ${token}`, { token })
    this.token = token
  }
}
