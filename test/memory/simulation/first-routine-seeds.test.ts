import { expect, it } from 'vitest'
import { simulate } from '../../support/memory/simulate.ts'

// On a busy machine, the usual timeout would decide the result.
it('7 seeds of routine work do no harm, and replay identically', { timeout: 300_000 }, () => {
  const { stdout, status } = simulate('1-7', '--routine', '--jobs=1', '--replay-every=7')
  expect(status, stdout).toBe(0)
  expect(stdout).toMatch(/^0 of 7 seeds do harm/m)
})
