import { expect, it } from 'vitest'
import { checkReplyFilter } from './reply-filter.ts'

it('warns, with the cause, only if the speaker reports a failure of its filter', () => {
  expect([checkReplyFilter(undefined), checkReplyFilter({ node: 'a' })]).toEqual([[], []])
  const findings = checkReplyFilter({ node: 'a', replyFilterFailure: 'ENOTSUP' })
  expect(JSON.stringify(findings)).toMatch(/"warning".*the kernel answers.*ENOTSUP/)
})
