import { copyFileSync, mkdtempSync, readdirSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { basename, join } from 'node:path'
import { writeChecksums } from '../lib/checksums.mjs'
import { tar } from '../lib/tar.mjs'
import { lookUp, upload } from './commands.mjs'

/** @import { Publication } from '../lib/publication.mjs' */

const checksums = 'SHA256SUMS'

/**
 * Creates the release on GitHub. It stays a draft until it has all downloads.
 *
 * @param {string} folder
 * @param {Publication} publication
 */
export async function publishOnGitHub(folder, publication) {
  const { repository, tag, version, isPrerelease, release } = publication
  const which = [tag, '--repo', repository]
  /** @type {(action: string, ...args: string[]) => Promise<unknown>} */
  const gh = (action, ...args) => upload('gh', ['release', action, ...which, ...args])

  const found = await lookUp(
    'gh',
    ['release', 'view', ...which, '--json', 'isDraft,assets'],
    /release not found/,
  )
  if (found === undefined) {
    const text = ['--title', `Carillon ${version}`, '--notes-file', join(folder, 'NOTES.md')]
    await gh('create', '--draft', '--verify-tag', ...text)
  } else if (isComplete(JSON.parse(found)))
    return console.log(`Skipped ${release}, which is already published.`)

  const downloads = mkdtempSync(join(tmpdir(), 'carillon-downloads-'))
  try {
    const files = await writeDownloads(downloads, folder, publication)
    // The files of an interrupted run may come from another build, which these checksums would not verify.
    await gh('upload', '--clobber', ...files)
    await gh('upload', '--clobber', join(downloads, checksums))
  } finally {
    rmSync(downloads, { recursive: true })
  }
  await gh('edit', '--draft=false', `--prerelease=${isPrerelease}`)
  console.log(`Published ${release}.`)
}

/**
 * A release that a maintainer has created on GitHub's pages is no draft, but lacks the downloads.
 *
 * @param {{ isDraft: boolean, assets: { name: string }[] }} release
 */
const isComplete = ({ isDraft, assets }) => !isDraft && assets.some(({ name }) => name === checksums)

/**
 * Writes the downloads and their checksums into `to`. Returns the paths of the downloads.
 *
 * @param {string} to
 * @param {string} folder
 * @param {Publication} publication
 */
async function writeDownloads(to, folder, { tag, version }) {
  const debianPackages = readdirSync(join(folder, 'apt')).filter(name => name.endsWith('.deb'))
  for (const path of [`carillon-${version}.tgz`, ...debianPackages.map(name => `apt/${name}`)])
    copyFileSync(join(folder, path), join(to, basename(path)))
  await tar({ file: join(to, `carillon-${tag}.tar`), folder, options: ['--transform=s,^\\.,release,'] })

  const files = readdirSync(to).map(name => join(to, name))
  writeChecksums(to)
  return files
}
