// A program that follows the manual of the previous release must compile against the current packages.
import { beforeAll, describe, expect, it } from 'vitest'
import { previousRelease } from '../../support/previous-release.ts'
import { compileErrorsOf, programsOf, withoutInternalMembers } from '../../support/released-manual.ts'

interface IntendedBreak {
  /** Matches every compiler error that the break causes. */
  readonly error: RegExp
  readonly reason: string
}

/** Each entry needs an upgrade step in the changelog. An entry that matches no error fails the test. */
const intendedBreaks: readonly IntendedBreak[] = []

/** The errors that no entry explains, and the entries that explain no error. */
function mismatches(errors: readonly string[], intended: readonly IntendedBreak[]) {
  return {
    unintended: errors.filter(text => !intended.some(({ error }) => error.test(text))),
    obsolete: intended.filter(({ error }) => !errors.some(text => error.test(text))),
  }
}

const programs = programsOf(previousRelease.commit)

describe('the snippets and examples of the previous release', () => {
  it.each(['README.md', 'docs/', 'packages/', 'examples/'])('include programs from %s', prefix => {
    expect([...programs.keys()].filter(path => path.startsWith(prefix))).not.toEqual([])
  })

  it('compile, except for the intended breaks', () => {
    expect(mismatches(compileErrorsOf(programs), intendedBreaks)).toEqual({ unintended: [], obsolete: [] })
  })

  it('use no member that is now internal', () => {
    const errors = compileErrorsOf(programs, withoutInternalMembers)
    expect(mismatches(errors, intendedBreaks).unintended).toEqual([])
  })
})

describe('an incompatible change to the packages', () => {
  const changes: [change: string, from: string, to: string, error: RegExp][] = [
    ['a removed path of carillon', '"./vrrp":', '"./gone":', /find module 'carillon\/vrrp'/],
    ['a removed path of a package', '"./bfd":', '"./gone":', /find module '@carillon\/bgp\/bfd'/],
    [
      'a package that became private',
      '"name": "@carillon/arp",',
      '"name": "@carillon/arp", "private": true,',
      /find module '@carillon\/arp'/,
    ],
    ['a removed export', 'defineAnnouncer', 'gone', /no exported member.* 'defineAnnouncer'/],
    ['a renamed option', 'keyFile?:', 'gone?:', /'keyFile' does not exist in type/],
    ['a renamed member', 'setAddresses(', 'gone(', /'setAddresses' does not exist on type/],
    ['a changed type', 'myAsn: number', 'myAsn: symbol', /'number' is not assignable to type 'symbol'/],
    [
      'a member that became internal',
      ' alive(',
      ' /** @internal */ alive(',
      /'alive' does not exist on type/,
    ],
  ]
  let errors: string[]
  beforeAll(() => {
    errors = compileErrorsOf(programs, original =>
      withoutInternalMembers(changes.reduce((text, [, from, to]) => text.replaceAll(from, to), original)),
    )
  })

  it.each(changes)('is detected: %s', (_change, _from, _to, error) => {
    expect(mismatches(errors, intendedBreaks).unintended).toContainEqual(expect.stringMatching(error))
  })

  it('is accepted if it is listed, and an entry that matches no error is reported', () => {
    const listed = { error: /'defineAnnouncer'/, reason: 'The export is removed.' }
    const unused = { error: /'createSpeaker'/, reason: 'The export still exists.' }
    const { unintended, obsolete } = mismatches(errors, [listed, unused])
    expect(unintended).not.toContainEqual(expect.stringMatching(listed.error))
    expect(obsolete).toEqual([unused])
  })
})
