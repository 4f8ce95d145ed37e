import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { expect, test } from 'vitest'

const root = new URL('../../../', import.meta.url)
const read = (path: string): string => readFileSync(new URL(path, root), 'utf8')

const { version: current } = JSON.parse(read('package.json')) as { readonly version: string }
const version = String.raw`\d+\.\d+\.\d+(?:-[a-z]+\.\d+)?`
const released = read('CHANGELOG.md').match(new RegExp(`(?<=^## )${version}$`, 'gm')) ?? []

/** Numbers compare by value, and a prerelease precedes its release. */
function isOlder(one: string, other: string): boolean {
  const keyOf = (text: string): string => (text.includes('-') ? text : `${text}-z`)
  return keyOf(one).localeCompare(keyOf(other), 'en', { numeric: true }) < 0
}

/** Versions that exist only in the git history, and have no entry in the changelog. */
const unpublished = ['0.1.0', '0.2.0', '0.3.0', '0.4.0', '0.5.0', '0.6.0', '1.0.0-rc.1']

const older = [...unpublished, ...released].filter(one => isOlder(one, current))

/** Stands for the reader's own commit in image tags and sample output. */
const placeholder = '1a2b3c4'

/** Returns the given versions and the commit hashes that a text names. */
function historyIn(text: string, versions: readonly string[]): readonly string[] {
  // The lookarounds exclude parts of IP addresses.
  const numbers = text.match(new RegExp(String.raw`(?<!\d|\d\.)${version}(?!\d|\.\d)`, 'g')) ?? []
  // A hash has digits and letters. A hyphen follows the first group of a UUID.
  const hashes = text.match(/\b(?=[a-f]*\d)(?=\d*[a-f])(?:[\da-f]{7,10}|[\da-f]{40})\b(?!-)/g) ?? []
  return [
    ...numbers.filter(number => versions.includes(number)),
    ...hashes.filter(hash => hash !== placeholder),
  ]
}

const readmesIn = (folder: string): readonly string[] =>
  readdirSync(new URL(folder, root))
    .map(name => `${folder}/${name}/README.md`)
    .filter(path => existsSync(new URL(path, root)))

/** The benchmarks name the build that they measured. */
const exempt = ['docs/benchmarks.md']

const manual = readdirSync(new URL('docs', root), { recursive: true, encoding: 'utf8' })
  .filter(name => name.endsWith('.md'))
  .map(name => `docs/${name}`)
  .filter(page => !exempt.includes(page))

const pages = ['README.md', ...manual, ...['packages', 'examples', 'deploy/helm'].flatMap(readmesIn)]

test('the changelog has an entry for the current version, and none for an unpublished one', () => {
  expect(released).toContain(current)
  expect(released.filter(one => unpublished.includes(one))).toEqual([])
})

test('prereleases sort between the previous release and their own', () => {
  const ascending = ['0.9.0', '0.10.0', '1.0.0-rc.2', '1.0.0-rc.10', '1.0.0', '1.0.1-rc.0', '1.0.1']
  for (const [index, one] of ascending.entries())
    expect(ascending.filter(other => isOlder(other, one))).toEqual(ascending.slice(0, index))
})

test.each([
  ['a node runs 0.2.0.', ['0.2.0']],
  ['npm install carillon-0.2.0.tgz', ['0.2.0']],
  ['carillon-0.3.0-rc.1.tgz', ['0.3.0-rc.1']],
  ['carillon 0.2.0-rc.2+1a2b3c4, and 0.3.0-rc.10', []],
  ['image.tag=0.2.0-1a2b3c4', ['0.2.0']],
  ['the chart of 2bc3f564', ['2bc3f564']],
  ['carillon 9.0.0+961a7d8', ['961a7d8']],
  ['carillon 9.0.0+1a2b3c4', []],
  ['192.0.2.0/24, 10.2.0.1 and MetalLB 0.16.2', []],
])('finds the older versions and commits in "%s"', (text, found) => {
  expect(historyIn(text, ['0.2.0', '0.3.0-rc.1'])).toEqual(found)
})

test.each(pages)('%s leaves older versions and commits to the changelog', page => {
  expect(historyIn(read(page), older)).toEqual([])
})
