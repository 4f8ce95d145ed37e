import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect } from 'vitest'

/** The bundle has the path of each CommonJS module, but not those of these packages of ES modules. */
const withoutPaths = ['@exodus/bytes', 'chokidar', 'eventsource-parser', 'js-yaml', 'readdirp']

/** The third-party packages in the bundle of `@carillon/cli`, read from the code instead of the bundler's report. */
export function packagesInProgram(cli: string): readonly string[] {
  const code = readFileSync(join(cli, 'dist/bundle/program.cjs'), 'utf8')
  const paths = code.matchAll(/"[^"]*node_modules\/((?:@[\w.-]+\/)?[\w.-]+)\/[^"]+"\(/g)
  const names = new Set(Array.from(paths, ([, name = '']) => name))
  expect(names.size).toBeGreaterThan(30)
  return [...names, ...withoutPaths]
}

const sectionsOf = (notices: string): readonly string[] => notices.split(/^={80}\n/m).slice(1)

/** The names of the packages in a notices file. */
export const packagesInNotices = (notices: string): readonly string[] =>
  sectionsOf(notices).map(section => section.split(/\s/, 1).join(''))

/** Checks that a notices file has the terms of each of these packages. */
export function expectNotices(notices: string, names: readonly string[]): void {
  const withTerms = sectionsOf(notices).filter(section =>
    /permission|redistribution|under the licence (?!MIT\b)/i.test(section),
  )
  const lacking = names.filter(name => !withTerms.some(section => section.startsWith(`${name} `)))
  expect(lacking).toEqual([])
}
