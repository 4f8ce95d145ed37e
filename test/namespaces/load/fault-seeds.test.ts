import { expect, it } from 'vitest'
import { simulate } from '../../support/memory/simulate.ts'

// This takes over a minute of CPU time, so on a busy machine the usual timeout would decide the result.
it('300 seeds violate no invariant, replay identically, need only the pinned exceptions, and reach every kind of fault', {
  timeout: 600_000,
}, () => {
  const { stdout, stderr } = simulate('1-300', '--json', '--jobs=1')
  expect(stdout).toBe('')
  expect(stderr).toMatch(/^0 of 300 seeds failed/m)
  expect(stderr).not.toMatch(/^Faults .* 0$/m)
  // A change of the timing can change these too. In review, check that no exception has become wider.
  expect(stderr.match(/(?<=^Exception +)\S.*/gm)).toEqual(['hiddenOwner: 153 236', 'blockedThread: 21'])
  expect(Number(/^Excused +([\d.]+) %/m.exec(stderr)?.[1])).toBeLessThanOrEqual(3.1)
})
