import { execFileSync } from 'node:child_process'
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, expect, it } from 'vitest'
import { missing } from '../../support/missing.ts'

const script = (path: string): string => new URL(`../../../scripts/lib/${path}`, import.meta.url).href
const { aptIndex } = (await import(script('apt-index.mjs'))) as { aptIndex(folder: string): Promise<void> }

const folder = mkdtempSync(join(tmpdir(), 'carillon-apt-'))
afterAll(() => rmSync(folder, { recursive: true }))

/** Builds an empty Debian package. */
function build(architecture: string): void {
  const root = join(folder, architecture)
  mkdirSync(join(root, 'DEBIAN'), { recursive: true })
  const fields = `Package: carillon\nVersion: 1.0\nArchitecture: ${architecture}\nMaintainer: test <test@localhost>\nDescription: test\n text\n`
  writeFileSync(join(root, 'DEBIAN', 'control'), fields)
  const file = join(folder, 'repository', `carillon_1.0_${architecture}.deb`)
  execFileSync('dpkg-deb', ['--root-owner-group', '--build', root, file])
}

/** Runs apt-get with private state and only this repository, leaving the machine's sources and packages untouched. */
function apt(repository: string, architecture: string, ...words: readonly string[]): string {
  const own = join(folder, `apt-${architecture}`)
  for (const name of ['lists/partial', 'archives/partial']) mkdirSync(join(own, name), { recursive: true })
  writeFileSync(join(own, 'status'), '')
  writeFileSync(join(own, 'sources.list'), `deb [trusted=yes] file:${repository} ./\n`)
  const settings = {
    'APT::Architecture': architecture,
    'APT::Architectures::': architecture,
    'APT::Sandbox::User': 'root',
    'Dir::State::status': join(own, 'status'),
    'Dir::State::lists': join(own, 'lists'),
    'Dir::Cache': own,
    'Dir::Cache::archives': join(own, 'archives'),
    'Dir::Etc::sourcelist': join(own, 'sources.list'),
    'Dir::Etc::sourceparts': '/dev/null',
  }
  const options = Object.entries(settings).flatMap(([name, value]) => ['-o', `${name}=${value}`])
  return execFileSync('apt-get', [...options, ...words], { encoding: 'utf8' })
}

it('apt finds the package for each architecture in a release directory', async context => {
  const reason = missing('dpkg-deb', 'apt-get')
  context.skip(reason !== undefined, reason)
  const repository = join(folder, 'repository')
  mkdirSync(repository)
  for (const architecture of ['amd64', 'arm64']) build(architecture)
  await aptIndex(repository)
  for (const architecture of ['amd64', 'arm64']) {
    expect(apt(repository, architecture, 'update')).not.toMatch(/^[WE]:/m)
    const installed = apt(repository, architecture, 'install', '--simulate', 'carillon')
    expect(installed).toMatch(new RegExp(`^Inst carillon \\(1\\.0 .*\\[${architecture}\\]\\)`, 'm'))
  }
})
