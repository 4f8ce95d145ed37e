import { execPath } from 'node:process'
import { execute } from '@carillon/cli/unstable'
import { expect, it } from 'vitest'

// The previous release runs on this version's simulated machines, so a renamed internal can break the comparison.
it('compares routine seeds with the previous release, which runs without an error', async () => {
  const { code, stdout, stderr } = await execute(execPath, ['scripts/simulate.mjs', 'compare', '1-4'])
  expect(stdout).toContain('0 of 4 seeds are worse')
  expect(stdout).not.toContain('error')
  expect(code, stderr).toBe(0)
})
