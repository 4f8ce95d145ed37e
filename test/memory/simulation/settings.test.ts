import { expect, it } from 'vitest'
import { simulate } from '../../support/memory/simulate.ts'

const failuresIn = (stdout: string) =>
  stdout
    .split('\n')
    .filter(Boolean)
    .map(line => JSON.parse(line))
    .map(({ scenario, violations }) => `${scenario.seed} ${violations[0].invariant}`)

it('none of 200 seeds with all settings fails', { timeout: 600_000 }, () => {
  const { stdout, stderr } = simulate('1-200', '--settings', '--json', '--jobs=1')
  expect(stderr).toContain('of 200 seeds')
  expect(failuresIn(stdout)).toEqual([])
})

it('none of 110 seeds with rankRoutes fails', { timeout: 600_000 }, () => {
  const { stdout, stderr } = simulate('1-110', '--ranked', '--json', '--jobs=1')
  expect(stderr).toContain('of 110 seeds')
  expect(failuresIn(stdout)).toEqual([])
})
