import { execFileSync, spawnSync } from 'node:child_process'
import { mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { afterEach, beforeEach, expect, it } from 'vitest'
import { parse } from 'yaml'

const at = (path: string): string => fileURLToPath(new URL(`../../../${path}`, import.meta.url))
const { publicationOf } = await import(at('scripts/lib/publication.mjs'))
const { chartPackage } = await import(at('scripts/lib/chart-package.mjs'))
const { releaseNotes } = await import(at('scripts/lib/release-readme.mjs'))

let folder: string
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'carillon-publication-'))
})
afterEach(() => rmSync(folder, { recursive: true }))

it.each([
  [{ repository: '' }, 'is not OWNER/NAME'],
  [{ repository: 'https://github.com/example/carillon' }, 'is not OWNER/NAME'],
  [{ repository: 'example/carillon.git' }, 'is not OWNER/NAME'],
  [{ repository: 'example/carillon', registry: 'https://localhost:5000' }, 'is not a host name'],
  [{ registry: 'localhost:5000' }, '--registry needs --repository'],
])('refuses the options %j', (options, message) => {
  expect(() => publicationOf(options)).toThrow(message)
})

it.each([
  ['Example/Fork', 'https://example.github.io/Fork/'],
  ['Example/Example.GitHub.io', 'https://example.github.io/'],
  ['example/other.github.io', 'https://example.github.io/other.github.io/'],
])('the site of %s is %s', (repository, site) => {
  expect(publicationOf({ repository }).site).toBe(site)
})

it('refuses release notes for a version that the changelog lacks', () => {
  expect(() => releaseNotes(publicationOf({ repository: 'example/carillon' }, '0.0.7'))).toThrow(
    'no section "## 0.0.7"',
  )
})

it.each([
  [undefined, 'carillon', undefined],
  ['Example/Fork', 'ghcr.io/example/carillon', 'https://example.github.io/Fork/'],
])('the chart for the repository %s defaults to the image %s', async (repository, image, home) => {
  const file = join(folder, await chartPackage(folder, publicationOf({ repository })))
  const read = (name: string): string =>
    execFileSync('tar', ['-xzOf', file, `carillon/${name}`], { encoding: 'utf8' })
  expect(parse(read('values.yaml')).image.repository).toBe(image)
  expect(read('README.md')).toContain(`| \`image.repository\` | \`"${image}"\` |`)
  expect(parse(read('Chart.yaml')).home).toBe(home)
})

it('the chart has the licence, which names the copyright holder', async () => {
  const file = join(folder, await chartPackage(folder))
  const licence = execFileSync('tar', ['-xzOf', file, 'carillon/LICENSE'], { encoding: 'utf8' })
  expect(licence).toBe(readFileSync(at('LICENSE'), 'utf8'))
  expect(licence).toMatch(/^Copyright The Carillon Authors\n/)
})

it.each([
  [{ isTagged: true }, 'was built without a repository'],
  [{ isTagged: false, repository: 'example/carillon' }, 'a clean checkout of the tag v2.0.0'],
  [{ isTagged: true, repository: 'example/carillon' }, 'release.json: FAILED'],
])('the publishing script refuses the release %j', (record, message) => {
  writeFileSync(join(folder, 'release.json'), JSON.stringify({ version: '2.0.0', ...record }))
  writeFileSync(join(folder, 'SHA256SUMS'), `${'0'.repeat(64)}  release.json\n`)
  // With this PATH, the script could start no program that publishes.
  symlinkSync('/usr/bin/sha256sum', join(folder, 'sha256sum'))
  const options = { encoding: 'utf8', env: { PATH: folder } } as const
  const { status, stderr } = spawnSync(
    process.execPath,
    [at('scripts/publish.mjs'), '--from', folder],
    options,
  )
  expect(stderr).toContain(message)
  expect(status).toBe(1)
})
