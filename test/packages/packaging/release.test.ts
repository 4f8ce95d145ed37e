import { execFileSync } from 'node:child_process'
import { cpSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { afterAll, beforeEach, expect, it, vi } from 'vitest'
import { missing } from '../../support/missing.ts'

interface Checksums {
  writeChecksums(folder: string): void
  checkSums(folder: string): Promise<void>
}
interface Comparison {
  compareReleases(own: string, theirs: string): Promise<number>
}
const script = (name: string): string => new URL(`../../../scripts/lib/${name}`, import.meta.url).href
const { writeChecksums, checkSums } = (await import(script('checksums.mjs'))) as Checksums
const { compareReleases } = (await import(script('compare-releases.mjs'))) as Comparison
const { aptIndex } = (await import(script('apt-index.mjs'))) as { aptIndex(folder: string): Promise<void> }

const folder = mkdtempSync(join(tmpdir(), 'carillon-release-'))
afterAll(() => rmSync(folder, { recursive: true }))
const [own, theirs] = [join(folder, 'own'), join(folder, 'theirs')]

function write(path: string, text: string): void {
  mkdirSync(dirname(path), { recursive: true })
  writeFileSync(path, text)
}

/** Builds a release whose Debian package contains this program and V8 code cache. */
async function release(path: string, program: string, compiled: string): Promise<void> {
  const root = join(folder, 'root')
  write(
    join(root, 'DEBIAN/control'),
    'Package: carillon\nVersion: 1.0\nArchitecture: amd64\nMaintainer: test <test@localhost>\nDescription: test\n',
  )
  write(join(root, 'usr/program.cjs'), program)
  write(join(root, 'usr/program.cache'), compiled)
  mkdirSync(join(path, 'apt'), { recursive: true })
  execFileSync('dpkg-deb', ['--root-owner-group', '--build', root, join(path, 'apt', 'carillon.deb')])
  await aptIndex(join(path, 'apt'))
  write(join(path, 'npm', 'one.tgz'), 'one')
  writeChecksums(path)
}

const printed: string[] = []
vi.spyOn(console, 'log').mockImplementation((text: string) => void printed.push(text))

beforeEach(async context => {
  const why = missing('dpkg-deb')
  context.skip(why !== undefined, why)
  for (const path of [own, theirs]) rmSync(path, { recursive: true, force: true })
  printed.length = 0
  await release(own, 'program', 'compiled')
})

it('releases that differ only in the V8 code cache compare equal', async () => {
  await release(theirs, 'program', 'compiled at another time')
  await checkSums(theirs)
  expect(await compareReleases(own, theirs)).toBe(0)
  expect(printed).toContain('  apt/carillon.deb: the same, except for the V8 code cache')
  expect(printed).toContain('  npm/one.tgz: the same')
})

it('detects a different program in a package', async () => {
  await release(theirs, 'another', 'compiled')
  expect(await compareReleases(own, theirs)).toBe(1)
  expect(printed.join('\n')).toMatch(/apt\/carillon\.deb: DIFFERENT\n.*program\.cjs/)
})

it('detects an apt index that lists different packages', async () => {
  cpSync(own, theirs, { recursive: true })
  write(join(theirs, 'apt/Packages'), 'Package: another\n')
  writeChecksums(theirs)
  expect(await compareReleases(own, theirs)).toBe(1)
})

it('the checksum check names damaged, missing and added files', async () => {
  write(join(own, 'npm/one.tgz'), 'two')
  await expect(checkSums(own)).rejects.toThrow('npm/one.tgz: FAILED')
  rmSync(join(own, 'npm/one.tgz'))
  await expect(checkSums(own)).rejects.toThrow('npm/one.tgz')
  write(join(own, 'npm/one.tgz'), 'one')
  await checkSums(own)
  write(join(own, 'npm/two.tgz'), 'two')
  await expect(checkSums(own)).rejects.toThrow('SHA256SUMS does not list npm/two.tgz')
})
