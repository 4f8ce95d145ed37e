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
    '117 interruptedRoute',
    '159 announcedFirst',
    '168 interruptedRoute',
    '178 deadNextHop',
  ])
})
