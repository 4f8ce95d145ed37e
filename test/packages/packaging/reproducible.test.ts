import { execFileSync } from 'node:child_process'
import { createHash } from 'node:crypto'
import { cpSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs'
import { basename, join } from 'node:path'
import { env, execPath } from 'node:process'
import { fileURLToPath } from 'node:url'
import { afterAll, expect, it } from 'vitest'
import { packages } from './support/packed.ts'

const repository = fileURLToPath(new URL('../../../', import.meta.url))
const output = join(repository, 'test', 'output')
mkdirSync(output, { recursive: true })
/** On the same file system as node_modules, which is hard-linked into the copy. */
const folder = mkdtempSync(join(output, 'elsewhere-'))
afterAll(() => rmSync(folder, { recursive: true }))

/** The parts of the repository that the build needs. */
const parts = [
  'LICENSE',
  'deploy',
  'package.json',
  'packages',
  'pnpm-lock.yaml',
  'pnpm-workspace.yaml',
  'scripts',
  'tsconfig.base.json',
]

/** Builds the packages, and packs them and the chart. */
const script = `
import { readdirSync } from 'node:fs'
import { step } from './scripts/lib/build.mjs'
import { chartPackage } from './scripts/lib/chart-package.mjs'
import { packPackages } from './scripts/lib/pack.mjs'
const all = readdirSync('packages').map(name => 'packages/' + name)
const compile = ['node_modules/typescript-native/bin/tsc', '--build', '--noCheck', ...all]
for (const words of [compile, ['packages/web/scripts/build-page.mjs'], ['packages/cli/scripts/bundle.mjs']])
  await step('It does not build.', words, true)
await packPackages('npm')
await chartPackage('chart')`

const sums = (files: readonly string[]): Readonly<Record<string, string>> =>
  Object.fromEntries(
    files.map(file => [basename(file), createHash('sha256').update(readFileSync(file)).digest('hex')]),
  )

const filesOf = (path: string): readonly string[] =>
  readdirSync(path)
    .sort()
    .map(name => join(path, name))

it('a copy with another path, umask and time zone builds identical tarballs and an identical chart', async () => {
  const { chartPackage } = (await import(join(repository, 'scripts/lib/chart-package.mjs'))) as {
    chartPackage(folder: string): Promise<string>
  }
  const clone = join(folder, 'clone')
  for (const part of parts)
    cpSync(join(repository, part), join(clone, part), {
      recursive: true,
      verbatimSymlinks: true,
      filter: path => !/\/(dist|build)$/.test(path),
    })
  execFileSync('chmod', ['-R', 'go=', clone])
  mkdirSync(join(clone, 'node_modules'))
  const installed = filesOf(join(repository, 'node_modules')).filter(path => basename(path) !== '.cache')
  execFileSync('cp', ['--archive', '--link', ...installed, join(clone, 'node_modules')])
  const commit = readFileSync(join(repository, 'packages/cli/dist/commit'), 'utf8')
  const epoch = '1700000000'
  execFileSync(
    'sh',
    ['-c', 'umask 077; exec "$@"', 'sh', execPath, '--input-type=module', '--eval', script],
    {
      cwd: clone,
      env: { ...env, TZ: 'Pacific/Auckland', LANG: 'C', SOURCE_DATE_EPOCH: epoch, CARILLON_COMMIT: commit },
    },
  )
  expect(sums(filesOf(join(clone, 'npm')))).toEqual(sums(packages.map(({ tarball }) => tarball)))
  env.SOURCE_DATE_EPOCH = epoch
  await chartPackage(join(folder, 'chart'))
  delete env.SOURCE_DATE_EPOCH
  expect(sums(filesOf(join(clone, 'chart')))).toEqual(sums(filesOf(join(folder, 'chart'))))
})
