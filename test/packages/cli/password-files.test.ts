import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest'
import { asYaml, type CommandResult, carillon, runOnFiles } from './carillon.ts'
import { type Manifest, peer } from './manifests.ts'

const password = 'only-in-the-file'

describe('--bgp-password-file', () => {
  let folder = ''
  let file = ''

  beforeAll(() => {
    folder = mkdtempSync(join(tmpdir(), 'carillon-password-'))
    file = join(folder, 'tor')
    writeFileSync(file, `${password}\n`)
  })

  afterAll(() => rmSync(folder, { recursive: true }))

  const check = (
    command: 'plan' | 'validate',
    manifests: readonly Manifest[],
    given: string,
  ): Promise<CommandResult> =>
    runOnFiles({ 'all.yaml': asYaml(manifests) }, command, '--json', '--bgp-password-file', given)
  const problems = ({ out }: CommandResult): readonly string[] =>
    (
      JSON.parse(out) as { problems: { severity: string; name: string; field: string; message: string }[] }
    ).problems.map(({ severity, name, field, message }) => `${severity} ${name} ${field}: ${message}`)

  describe.each(['plan', 'validate'] as const)('carillon %s', command => {
    it('accepts a valid password file and does not print the password', async () => {
      const answer = await check(command, [peer()], `tor=${file}`)
      expect([answer.code, problems(answer)]).toEqual([0, []])
      expect(answer.out + answer.err).not.toContain(password)
    })

    it('reports a duplicate password, a missing file and an unknown peer as problems', async () => {
      const twice = await check(command, [peer({ password: 'x' })], `tor=${file}`)
      expect([twice.code, problems(twice)]).toEqual([
        1,
        ['error tor spec.password: the password of this peer is given as a file, too: keep one of the two'],
      ])
      const gone = await check(command, [peer()], `tor=${file}.gone`)
      expect([gone.code, problems(gone)]).toEqual([
        1,
        [`error tor spec.password: ${file}.gone: there is no such file`],
      ])
      const unknownPeer = await check(command, [peer()], `tro=${file}`)
      expect([unknownPeer.code, problems(unknownPeer)]).toEqual([
        0,
        [expect.stringMatching(/^warning tro : there is no BGPPeer "tro" \(did you mean "tor"\?\)/)],
      ])
    })

    it('rejects a value without PEER= and does not echo it', async () => {
      const answer = await check(command, [peer()], password)
      expect([answer.code, answer.err]).toEqual([2, expect.stringContaining('expects PEER=FILE')])
      expect(answer.err).not.toContain(password)
    })
  })
})

it.each([
  ['accepts a password', Buffer.from(password), 0, 'valid'],
  [
    'refuses UTF-16 without a byte order mark',
    Buffer.from(password, 'utf16le'),
    1,
    'it contains NUL characters',
  ],
  ['refuses an empty file', Buffer.alloc(0), 1, 'it is empty'],
  ['accepts a file that only the host has', undefined, 0, 'valid'],
])('carillon validate, for the passwordFile of a configuration file, %s', async (_, content, code, text) => {
  const folder = mkdtempSync(join(tmpdir(), 'carillon-password-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  const passwordFile = join(folder, 'tor')
  if (content) writeFileSync(passwordFile, content)
  const path = join(folder, 'carillon.yaml')
  writeFileSync(
    path,
    `bind: 127.0.0.1
addresses: [10.0.0.100]
peers: [127.0.0.1]
bgp: { asn: 65001, peers: [{ address: 10.0.0.1, asn: 65000, passwordFile: ${passwordFile} }] }`,
  )

  const result = await carillon('validate', path)
  expect([result.code, result.out]).toEqual([code, expect.stringContaining(text)])
  expect(result.out).not.toContain(password)
})
