import { execFile } from 'node:child_process'
import { existsSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { execPath } from 'node:process'
import { fileURLToPath, pathToFileURL } from 'node:url'
import { promisify } from 'node:util'

const commit = 'fdfc7307'
/** The commits that introduced a format of stored data. Their builds never run alongside the current one. */
const storedDataCommits = ['961a7d8', '420cbd9d', '2bc3f564', '65b9505a', 'dbd49fee', '3c8d4dc1', '8763a1d0']
/** Outside the repository, where the checkout could resolve the current packages. Later runs reuse the build. */
export const folderOf = (release: string): string => join(tmpdir(), `carillon-release-${release}`)
const folder = folderOf(commit)
const archiveOf = (release: string): string => join(folderOf(release), '.git', 'image.tar')

/** The program of a release, once `buildRelease` has built it. */
const programOf = (release: string): string => join(folderOf(release), 'packages/cli/bin/carillon.js')

const run = (command: string, args: readonly string[], cwd: string): Promise<{ readonly stdout: string }> =>
  promisify(execFile)(command, args, { cwd, timeout: 15 * 60_000, maxBuffer: 1 << 26 })

/** The benchmarks and the simulator run compiled copies of this file, each at another depth below the root. */
async function repositoryRoot(): Promise<string> {
  const here = fileURLToPath(new URL('.', import.meta.url))
  const { stdout } = await run('git', ['rev-parse', '--show-toplevel'], here)
  return stdout.trim()
}

/** A released version with its image, for upgrade tests. `setup` builds it from the git history. */
export const previousRelease = {
  commit,
  folder,
  kustomization: join(folder, 'deploy/kustomize/base'),
  image: `carillon:1.0.0-rc.1-${commit.slice(0, 7)}`,
  archive: archiveOf(commit),
} as const

/** Builds a release from the git history, and returns its program. */
export async function buildRelease(release: string): Promise<string> {
  const cwd = folderOf(release)
  const builtMarker = join(cwd, '.git', 'built')
  if (!existsSync(builtMarker)) {
    rmSync(cwd, { recursive: true, force: true })
    const repository = await repositoryRoot()
    await run('git', ['clone', '--no-checkout', repository, cwd], repository)
    await run('git', ['checkout', release], cwd)
    await run(execPath, ['scripts/build.mjs'], cwd)
    writeFileSync(builtMarker, '')
  }
  return programOf(release)
}

/** Builds a release, and imports a compiled module of one of its packages. The module has no types. */
export async function importFrom(release: string, name: string, module = 'index') {
  await buildRelease(release)
  return import(pathToFileURL(join(folderOf(release), 'packages', name, 'dist', `${module}.js`)).href)
}

/** Builds a release with its image. Returns the image archive and the folder of its chart. */
async function buildReleaseImage(
  release: string,
): Promise<{ readonly archive: string; readonly chart: string }> {
  await buildRelease(release)
  const cwd = folderOf(release)
  const archive = archiveOf(release)
  if (!existsSync(archive)) {
    await run(execPath, ['scripts/image.mjs', '--with', 'none', '--save', `${archive}.new`], cwd)
    renameSync(`${archive}.new`, archive)
  }
  return { archive, chart: join(cwd, 'deploy/helm/carillon') }
}

/** A global setup for vitest. */
export async function setup(): Promise<void> {
  // Without root, the upgrade tests are skipped.
  if (process.getuid?.() !== 0) return
  await buildReleaseImage(commit)
  // A build can take longer than the test that needs it may.
  for (const release of storedDataCommits) await buildRelease(release)
}
