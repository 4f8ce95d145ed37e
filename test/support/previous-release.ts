import { execFile } from 'node:child_process'
import { existsSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { execPath } from 'node:process'
import { fileURLToPath } from 'node:url'
import { promisify } from 'node:util'

const commit = '420cbd9d'
const repository = fileURLToPath(new URL('../../', import.meta.url))
/** Outside the repository, where the checkout could resolve the current packages. Later runs reuse the build. */
const folder = join(tmpdir(), `carillon-release-${commit}`)
const archive = join(folder, '.git', 'image.tar')
const builtMarker = join(folder, '.git', 'built')

const run = (command: string, args: readonly string[], cwd = folder): Promise<unknown> =>
  promisify(execFile)(command, args, { cwd, timeout: 15 * 60_000, maxBuffer: 1 << 26 })

/** The latest released version, for upgrade tests. `setup` builds it from the git history. */
export const previousRelease = {
  program: join(folder, 'packages/cli/bin/carillon.js'),
  kustomization: join(folder, 'deploy/kustomize/base'),
  image: `carillon:0.1.0-${commit.slice(0, 7)}`,
  archive,
} as const

/** A global setup for vitest. */
export async function setup(): Promise<void> {
  // Without root, the upgrade tests are skipped.
  if (process.getuid?.() !== 0 || existsSync(builtMarker)) return
  rmSync(folder, { recursive: true, force: true })
  await run('git', ['clone', '--no-checkout', repository, folder], repository)
  await run('git', ['checkout', commit])
  await run(execPath, ['scripts/build.mjs'])
  await run(execPath, ['scripts/image.mjs', '--with', 'none', '--save', archive])
  writeFileSync(builtMarker, '')
}
