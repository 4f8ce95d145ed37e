import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { probeSavedRuleset } from './probe/saved-ruleset.ts'
import { checkSavedRuleset } from './saved-ruleset.ts'

it.each([
  [
    'table inet filter {\n}\ntable inet carillon {\n}\ntable netdev carillon-direct {\n}',
    'error',
    'saved:5 has the table carillon-direct',
  ],
  ['table inet carillon-7000 { # handle 3\r\n}', 'warning', 'saved:1 has the table carillon-7000'],
  [
    '# table netdev carillon-direct {\ntable inet carillons {\n}\nflush table inet carillon',
    'ok',
    'no table',
  ],
  [undefined, 'skipped', 'cannot be read'],
])('rates the file %j as %s', (text, result, message) => {
  expect(checkSavedRuleset([{ path: 'saved', text }])).toMatchObject([
    { result, message: expect.stringContaining(message) },
  ])
})

it('follows includes with wildcards, and reads each file once', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'carillon-test-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  mkdirSync(join(folder, 'rules.d'))
  const files = {
    'main.conf': `include "${folder}/*.d/*.nft"\n# include "${folder}/rules.d/old.bak"`,
    'rules.d/saved.nft': 'include "../main.conf"',
    'rules.d/.hidden.nft': '',
    'rules.d/old.bak': '',
  }
  for (const [name, text] of Object.entries(files)) writeFileSync(join(folder, name), text)
  const found = await probeSavedRuleset([join(folder, 'main.conf'), join(folder, 'missing.conf')])
  expect(found.map(({ path }) => path.slice(folder.length + 1))).toEqual(['main.conf', 'rules.d/saved.nft'])
})
