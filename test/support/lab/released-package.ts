import { execFile } from 'node:child_process'
import { existsSync, mkdirSync, readdirSync, renameSync } from 'node:fs'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { buildRelease, folderOf } from '../previous-release.ts'

/** Builds the Debian package of a release from the git history, and returns its path. Later runs reuse it. */
export async function releasedPackage(release: string): Promise<string> {
  await buildRelease(release)
  const cwd = folderOf(release)
  const folder = join(cwd, '.git', 'deb')
  if (!existsSync(folder)) {
    const unfinished = `${folder}.new`
    mkdirSync(unfinished, { recursive: true })
    const script = `const { debianPackage } = await import('./scripts/lib/debian-package.mjs')
      await debianPackage({ folder: process.argv[1], compression: 'none' })`
    await promisify(execFile)(process.execPath, ['--input-type=module', '--eval', script, unfinished], {
      cwd,
    })
    renameSync(unfinished, folder)
  }
  const [file = ''] = readdirSync(folder)
  return join(folder, file)
}
