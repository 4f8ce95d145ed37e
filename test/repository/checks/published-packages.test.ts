import { execFileSync } from 'node:child_process'
import { cpSync, mkdirSync, mkdtempSync, readFileSync, renameSync, rmSync, symlinkSync } from 'node:fs'
import { createRequire } from 'node:module'
import { tmpdir } from 'node:os'
import { basename, join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { afterEach, beforeEach, expect, it } from 'vitest'
import { parse } from 'yaml'

const at = (path: string): string => fileURLToPath(new URL(`../../../${path}`, import.meta.url))
const { finishTarball } = await import(at('scripts/lib/finish-tarball.mjs'))
const { singlePackages } = await import(at('scripts/lib/pack.mjs'))
const { publicationOf } = await import(at('scripts/lib/publication.mjs'))

const { version } = JSON.parse(readFileSync(at('package.json'), 'utf8'))
const packages: readonly { readonly name: string; readonly folder: string }[] = [
  { name: 'carillon', folder: at('') },
  ...singlePackages(),
]

let work: string
beforeEach(() => {
  work = mkdtempSync(join(tmpdir(), 'carillon-published-'))
})
afterEach(() => rmSync(work, { recursive: true }))

/** Packs a package's README and manifest, with the program's manifest in the folder `program`, and returns the unpacked result. */
async function finished(directory: string, program: string, repository: string | undefined): Promise<string> {
  const unpacked = join(work, 'package')
  cpSync(at('packages/cli/package.json'), join(unpacked, program, 'package.json'))
  for (const file of ['package.json', 'README.md']) cpSync(join(at(directory), file), join(unpacked, file))
  execFileSync('tar', ['-czf', 'package.tgz', '--remove-files', 'package'], { cwd: work })
  await finishTarball(join(work, 'package.tgz'), directory, publicationOf({ repository }))
  execFileSync('tar', ['-xzf', 'package.tgz'], { cwd: work })
  // As in node_modules, the folder has the package's name, which the bundle relies on.
  const installed = join(work, basename(directory) || 'carillon')
  renameSync(unpacked, installed)
  return installed
}

it.each(packages)(
  '$name has a description and keywords, and exports its package.json',
  ({ name, folder }) => {
    const { description, keywords } = createRequire(join(folder, 'package.json'))(`${name}/package.json`)
    expect(description).toMatch(name === 'carillon' ? /virtual IP.*failover/ : /\w/)
    expect(keywords.length).toBeGreaterThan(2)
  },
)

it.each([undefined, 'Example/Fork'])(
  'the packed README for the repository %s starts with the program, and keeps the demo',
  async repository => {
    const readme = readFileSync(join(await finished('', 'lib/cli', repository), 'README.md'), 'utf8')
    expect(readme.match(/^## .*/gm)?.slice(0, 2)).toEqual(['## In your program', '## Demo'])
    expect(/^```sh\n(.*)/m.exec(readme)?.[1]).toMatch(/^npm install /)
  },
)

it.each([
  ['', 'lib/cli', undefined, 'carillon'],
  ['', 'lib/cli', 'Example/Fork', 'ghcr.io/example/carillon'],
  ['packages/cli', '.', 'Example/Fork', 'ghcr.io/example/carillon'],
])(
  'control-plane, packed from "%s" into %s for the repository %s, names the image %s',
  async (directory, program, repository, image) => {
    const cli = join(await finished(directory, program, repository), program)
    for (const part of ['bin', 'dist/bundle.js', 'dist/bundle/program.cjs'])
      cpSync(at(`packages/cli/${part}`), join(cli, part), { recursive: true })
    symlinkSync(at('packages/cli/node_modules'), join(cli, 'node_modules'))
    // The program uses its bundle only alongside these packages.
    for (const name of ['sockets', 'web']) mkdirSync(join(cli, '..', name))
    const command = join(cli, 'bin/carillon.js')
    const flags = ['--address=10.0.0.9', '--hosts=10.0.0.1,10.0.0.2', `--gossip-key-file=${work}/gossip.key`]
    const pod = execFileSync(process.execPath, [command, 'control-plane', ...flags], { encoding: 'utf8' })
    expect(parse(pod).spec.containers[0].image).toBe(`${image}:${version}`)
  },
)
