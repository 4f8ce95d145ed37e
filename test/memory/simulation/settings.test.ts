import { expect, it } from 'vitest'
import { simulate } from '../../support/memory/simulate.ts'

it('of 200 seeds with all settings, only those with a known failure fail', { timeout: 600_000 }, () => {
  const { stdout, stderr } = simulate('1-200', '--settings', '--json', '--jobs=1')
  const failures = stdout
    .split('\n')
    .filter(Boolean)
    .map(line => JSON.parse(line))
  expect(stderr).toContain('of 200 seeds')
  expect(failures.map(({ scenario, violations }) => `${scenario.seed} ${violations[0].invariant}`)).toEqual([
    '159 announcedFirst',
  ])
})

it('60 seeds with rankRoutes pass, and have no more downtime than without it', { timeout: 600_000 }, () => {
  const { stdout, stderr } = simulate('51-110', '--ranked', '--json', '--jobs=1')
  expect(stderr).toContain('of 60 seeds')
  expect(stdout).toBe('')
})
