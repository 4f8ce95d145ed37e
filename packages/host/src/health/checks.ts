import { CarillonError } from '@carillon/runtime'
import { redactUrl } from '@carillon/runtime/unstable'
import { splitSelector } from '../vip-selector.ts'
import type { Check } from './check.ts'
import { checksOf } from './checks-of.ts'
import type { ClientCertificate } from './probe.ts'

export { clientCertificate } from './probe.ts'

/**
 * Parses a `--check` value: an optional `IP=` or `service=`, then a URL, a command, or a file of probes. Throws
 * `USAGE`.
 *
 * @param periodMs the `--check-period`, for probes without their own period
 * @param client the client certificate for https URLs
 */
export function parseChecks(text: string, periodMs = 1000, client?: ClientCertificate): readonly Check[] {
  const refuse = (why: string): CarillonError =>
    new CarillonError('USAGE', `--check ${redactUrl(text)}: ${why}`)
  const [selector, target] = splitSelector(text)
  return checksOf(target, { selector, periodMs, client, refuse })
}
