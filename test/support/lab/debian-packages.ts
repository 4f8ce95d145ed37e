import { execFile } from 'node:child_process'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { promisify } from 'node:util'

const script = fileURLToPath(new URL('debian-packages.mjs', import.meta.url))

/** Paths of the Debian package of the current build, and of the same package with a higher version. */
export async function debianPackages(): Promise<readonly [first: string, next: string]> {
  const lock = join(tmpdir(), 'carillon-deb.lock')
  const { stdout } = await promisify(execFile)('flock', [lock, process.execPath, script])
  const [first = '', next = ''] = stdout.trim().split('\n')
  return [first, next]
}
