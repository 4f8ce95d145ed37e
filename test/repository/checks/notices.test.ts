import { execFileSync } from 'node:child_process'
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { afterAll, expect, it } from 'vitest'
import { expectNotices, packagesInNotices, packagesInProgram } from '../../support/notices.ts'

const at = (path: string): string => fileURLToPath(new URL(`../../../${path}`, import.meta.url))
const { bundledInto, noticesOf } = await import(at('scripts/lib/notices.mjs'))

const folder = mkdtempSync(join(tmpdir(), 'carillon-notices-'))
afterAll(() => rmSync(folder, { recursive: true }))

function write(path: string, text: string): string {
  mkdirSync(dirname(join(folder, path)), { recursive: true })
  writeFileSync(join(folder, path), text)
  return join(folder, path)
}

it("the program's notices have every package in its bundle", () => {
  expectNotices(noticesOf(bundledInto('cli')), packagesInProgram(at('packages/cli')))
})

it("the dashboard's notices have Preact, and nothing else", () => {
  const notices = noticesOf(bundledInto('web'))
  expectNotices(notices, ['preact'])
  expect(packagesInNotices(notices)).toEqual(['preact'])
})

it('the notices of the image and the Debian package also have Node.js', () => {
  execFileSync(process.execPath, [at('scripts/notices.mjs'), write('LICENSE', 'Terms of Node.js'), folder])
  const notices = readFileSync(join(folder, 'THIRD-PARTY-NOTICES.txt'), 'utf8')
  expectNotices(notices, [...packagesInProgram(at('packages/cli')), 'preact', 'node-api-headers'])
  expect(notices).toContain('Node.js\n\nTerms of Node.js\n')
})

it.each([
  ['MIT', { author: { name: 'Example' } }, 'Copyright (c) Example\n\nPermission is hereby granted'],
  ['MIT', {}, 'Copyright (c) the authors of bare\n\nPermission is hereby granted'],
  ['ISC', {}, 'under the licence ISC. The package has no licence file.\n'],
])('a package under %s with %j and no licence file gets a standard text', (license, fields, text) => {
  const manifest = JSON.stringify({ name: 'bare', version: '1.0.0', license, ...fields })
  const notices = noticesOf([write('node_modules/bare/package.json', manifest)])
  expect(notices).toContain(text)
  expect(notices.includes('Permission is hereby granted')).toBe(license === 'MIT')
})

it('a file belongs to the innermost package, whose licence and notice files are all copied', () => {
  const inner = 'node_modules/outer/node_modules/@scope/inner'
  write(`${inner}/package.json`, '{ "name": "@scope/inner", "version": "1.2.3" }')
  write(`${inner}/LICENCE.md`, 'first\r\nterms')
  write(`${inner}/NOTICE`, 'second terms')
  write(`${inner}/THIRD_PARTY_NOTICES`, 'third terms')
  const notices = noticesOf([write(`${inner}/lib/index.js`, ''), write('own.js', '')])
  expect(packagesInNotices(notices)).toEqual(['@scope/inner'])
  expect(notices).toContain('@scope/inner 1.2.3\n\nfirst\nterms\n\nsecond terms\n\nthird terms\n')
})
