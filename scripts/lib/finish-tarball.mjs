import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { filesBelow } from './checksums.mjs'
import { gzip } from './gzip.mjs'
import { withoutBrokenLinks } from './markdown-links.mjs'
import { run, Stop } from './run.mjs'
import { tar } from './tar.mjs'

/** npm dates every file 1985-10-26, so that a tarball depends only on its content. */
const npmTime = 499_162_500

/**
 * Makes an npm tarball independent of the clone. npm copies the file permissions, which vary, and the README,
 * whose links to the manual would break. Needs GNU tar.
 *
 * @param {string} tarball
 */
export async function finishTarball(tarball) {
  const work = mkdtempSync(join(tmpdir(), 'carillon-pack-'))
  try {
    const { code, output } = await run('tar', ['-xzf', tarball, '--directory', work], { capture: true })
    if (code !== 0) throw new Stop(`${output}${tarball} could not be unpacked.`)
    const readme = join(work, 'package/README.md')
    /** @param {string} target */
    const isShipped = target => !target.startsWith('../') && existsSync(join(work, 'package', target))
    writeFileSync(readme, withoutBrokenLinks(readFileSync(readme, 'utf8'), isShipped))
    const archive = join(work, 'package.tar')
    // As in npm's own tarballs, folders get no entries.
    const names = filesBelow(work)
    await tar({ file: archive, folder: work, names, options: ['--mode=u=rwX,go=rX'], modifiedAt: npmTime })
    await gzip(archive, tarball)
  } finally {
    rmSync(work, { recursive: true })
  }
}
