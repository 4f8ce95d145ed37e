import { expect, it } from 'vitest'
import { previousRelease } from '../../support/previous-release.ts'
import { brokenUsesOf } from '../../support/released-programs.ts'

it('programs that call or implement the stable interfaces of the previous release still compile', () => {
  expect(brokenUsesOf(previousRelease.commit)).toEqual([])
})

it('finds the wider parameters of VipSpeaker, which broke the fakes of 0.4.0', () => {
  const uses = brokenUsesOf('3c8d4dc1').map(({ use }) => use)
  expect(uses).toContain('speaker: implements VipSpeaker')
  expect(uses).not.toContain('speaker: calls VipSpeaker')
})
