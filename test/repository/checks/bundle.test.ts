import { execFileSync } from 'node:child_process'
import { cpSync, mkdtempSync, readdirSync, rmSync, symlinkSync, utimesSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { execPath } from 'node:process'
import { fileURLToPath, pathToFileURL } from 'node:url'
import { afterAll, beforeAll, expect, it } from 'vitest'

const packages = fileURLToPath(new URL('../../../packages', import.meta.url))

/** A copy of the packages as installed: without sources and `.tsbuildinfo` files. */
let copy: string

const run = (...words: readonly string[]): string => execFileSync(execPath, words, { encoding: 'utf8' })
const help = (): string => run(join(copy, 'cli/bin/carillon.js'), '--help')

beforeAll(() => {
  copy = mkdtempSync(join(tmpdir(), 'carillon-bundle-'))
  for (const name of readdirSync(packages)) {
    cpSync(join(packages, name), join(copy, name), {
      recursive: true,
      filter: path => !/\/(src|node_modules|\.tsbuildinfo)$/.test(path),
    })
    symlinkSync(join(packages, name, 'node_modules'), join(copy, name, 'node_modules'))
  }
})
afterAll(() => rmSync(copy, { recursive: true }))

it('V8 accepts the code cache that the build produced', () => {
  const script = `
    import { compile } from ${JSON.stringify(pathToFileURL(join(copy, 'cli/dist/bundle.js')))}
    console.log(compile('program').cachedDataRejected, compile('thread').cachedDataRejected)
  `
  expect(run('--input-type=module', '-e', script)).toBe('false false\n')
})

it('the program starts from its bundle unless a package was recompiled later', () => {
  const text = help()
  expect(text).toContain('Usage: carillon')
  writeFileSync(
    join(copy, 'cli/dist/bundle/program.cjs'),
    "(function (exports) { exports.runProgram = () => console.log('the bundle') })",
  )
  expect(help()).toBe('the bundle\n')
  // Reproducible images date every file 1970-01-01.
  utimesSync(join(copy, 'cli/dist/bundle/program.cjs'), 0, 0)
  expect(help()).toBe('the bundle\n')
  writeFileSync(join(copy, 'core/dist/.tsbuildinfo'), '')
  expect(help()).toBe(text)
})
