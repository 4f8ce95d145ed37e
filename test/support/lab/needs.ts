import { describe, test } from 'vitest'
import { missing } from '../../support/missing.ts'

/**
 * A `describe` for tests that need root, `ip` and `programs`. If a requirement is missing, the suite is
 * replaced by one skipped test that states the reason.
 */
export function describeLab(title: string, programs: readonly string[], body: () => void): void {
  const why = process.getuid?.() === 0 ? missing('ip', ...programs) : 'needs root'
  if (why === undefined) describe(title, body)
  else test(title, context => context.skip(true, why))
}
