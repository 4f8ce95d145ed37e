// Prints the paths of the Debian package as version 99.0 and as its upgrade 99.1, which are above every release. Both are cached per build.
// Run this under `flock`, because several test files need them.
import { execFileSync } from 'node:child_process'
import { createHash } from 'node:crypto'
import { existsSync, mkdirSync, readdirSync, renameSync, rmSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { debianPages } from '../../../scripts/lib/debian-manual.mjs'
import { debianPackage } from '../../../scripts/lib/debian-package.mjs'
import { at, cache } from '../../../scripts/lib/project.mjs'

/** The inputs of the package. */
const sources = [
  'deploy/debian',
  ...debianPages.map(page => join('docs', page)),
  'CHANGELOG.md',
  'pnpm-lock.yaml',
  'scripts/lib/debian-manual.mjs',
  'scripts/lib/debian-package.mjs',
  'scripts/lib/notices.mjs',
  ...readdirSync(at('packages')).flatMap(name =>
    ['package.json', 'bin', 'dist', 'prebuilds'].map(part => join('packages', name, part)),
  ),
]

const hash = createHash('sha256')
for (const source of sources.filter(path => existsSync(at(path)))) {
  const files = statSync(at(source)).isDirectory()
    ? readdirSync(at(source), { recursive: true, encoding: 'utf8' })
    : ['']
  // Ignore the compile caches that building the package writes.
  for (const file of files.filter(name => !name.endsWith('.cache')).sort()) {
    const found = statSync(at(source, file))
    if (found.isFile()) hash.update(`${source}/${file} ${found.size} ${found.mtimeMs}\n`)
  }
}
const made = cache('deb-tests')
const folder = join(made, hash.digest('hex').slice(0, 16))
if (!existsSync(folder)) {
  rmSync(made, { recursive: true, force: true })
  const unfinished = join(made, 'unfinished')
  mkdirSync(unfinished, { recursive: true })
  const file = await debianPackage({ folder: unfinished, compression: 'none', version: '99.0' })
  const repack = `dpkg-deb -R ${file} new && sed -i 's/^Version: .*/Version: 99.1/' new/DEBIAN/control
    dpkg-deb -Znone --build new ${file.replace('99.0', '99.1')} >&2 && rm -r new`
  execFileSync('sh', ['-ec', repack], { cwd: unfinished, stdio: ['ignore', 'ignore', 'inherit'] })
  renameSync(unfinished, folder)
}
for (const file of readdirSync(folder).sort()) process.stdout.write(`${join(folder, file)}\n`)
