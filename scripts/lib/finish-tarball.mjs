import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { filesBelow } from './checksums.mjs'
import { gzip } from './gzip.mjs'
import { withoutBrokenLinks } from './markdown-links.mjs'
import { readJson } from './project.mjs'
import { manifestLinksOf, setDefaultImage } from './publication.mjs'
import { pageFor } from './published-page.mjs'
import { run, Stop } from './run.mjs'
import { tar } from './tar.mjs'

/** @import { Publication } from './publication.mjs' */

/** npm dates every file 1985-10-26, so that a tarball depends only on its content. */
const npmTime = 499_162_500

/**
 * The path of the program's package.json in the tarballs that have the program, by the package's folder.
 *
 * @type {Partial<Record<string, string>>}
 */
const programManifests = { '': 'lib/cli/package.json', 'packages/cli': 'package.json' }

/**
 * Makes an npm tarball independent of the clone. npm copies the file permissions, which vary, and the README,
 * whose links to the manual would break. Needs GNU tar.
 *
 * @param {string} tarball
 * @param {string} directory the package's folder in the repository; empty for the root
 * @param {Publication} [publication]
 */
export async function finishTarball(tarball, directory, publication) {
  const work = mkdtempSync(join(tmpdir(), 'carillon-pack-'))
  try {
    const { code, output } = await run('tar', ['-xzf', tarball, '--directory', work], { capture: true })
    if (code !== 0) throw new Stop(`${output}${tarball} could not be unpacked.`)
    finishReadme(join(work, 'package'), directory, publication)
    if (publication !== undefined) {
      addLinks(join(work, 'package/package.json'), directory, publication)
      const program = programManifests[directory]
      if (program !== undefined) setDefaultImage(join(work, 'package', program), publication)
    }
    const archive = join(work, 'package.tar')
    // As in npm's own tarballs, folders get no entries.
    const names = filesBelow(work)
    await tar({ file: archive, folder: work, names, options: ['--mode=u=rwX,go=rX'], modifiedAt: npmTime })
    await gzip(archive, tarball)
  } finally {
    rmSync(work, { recursive: true })
  }
}

/**
 * @param {string} unpacked
 * @param {string} folder
 * @param {Publication | undefined} publication
 */
function finishReadme(unpacked, folder, publication) {
  /** @param {string} target */
  const isShipped = target => {
    // npm's page of a package shows none of its other files.
    if (publication !== undefined) return false
    return !target.startsWith('../') && existsSync(join(unpacked, target))
  }
  const readme = join(unpacked, 'README.md')
  const page = withProgramFirst(pageFor(readFileSync(readme, 'utf8'), publication))
  writeFileSync(readme, withoutBrokenLinks(page, { folder, isShipped, publication }))
}

/**
 * Makes "In your program" the first section. The repository's README starts with the demo, which needs a clone.
 *
 * @param {string} markdown
 */
const withProgramFirst = markdown => markdown.replace(/^(## .*?)^(## In your program\n.*?)^(?=## )/ms, '$2$1')

/**
 * @param {string} file a package.json
 * @param {string} directory
 * @param {Publication} publication
 */
function addLinks(file, directory, publication) {
  const manifest = { ...readJson(file), ...manifestLinksOf(directory, publication) }
  writeFileSync(file, `${JSON.stringify(manifest, undefined, 2)}\n`)
}
