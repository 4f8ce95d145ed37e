import { beforeAll, describe, expect, it } from 'vitest'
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

describe('an incompatible change', () => {
  // An edit of the reports has the same effect as the opposite change to the packages.
  const edits: [string, string, string, RegExp][] = [
    ['a deleted `sticky`', 'sticky: boolean', 'stickyGone: boolean', /^speaker: uses .*\.stickyGone$/],
    [
      'a deleted `sticky` of a group',
      'sticky?: boolean',
      'stickyGone?: boolean',
      /^group: uses .*\.stickyGone$/,
    ],
    ['a deleted `preferredNodes`', 'preferredNodes?:', 'nodesGone?:', /^speaker: uses .*\.nodesGone$/],
    [
      'a deleted inline option of `close`',
      'restart?: boolean | undefined;',
      'restartGone?: boolean; readonly restart?: boolean | undefined;',
      /^speaker: uses VipSpeaker\.close\(0\)\.restartGone$/,
    ],
    ['a wider `Group.owner`', 'owner(key: string)', "owner(key: 'narrow')", /^group: overrides Group$/],
  ]
  let uses: string[]
  beforeAll(() => {
    const edit = (code: string): string =>
      edits.reduce((text, [, from, to]) => text.replaceAll(from, to), code)
    uses = brokenUsesOf(previousRelease.commit, edit).map(({ use }) => use)
  }, 180_000)

  it.each(edits)('is found: %s', (_change, _from, _to, use) => {
    expect(uses).toContainEqual(expect.stringMatching(use))
  })
})
