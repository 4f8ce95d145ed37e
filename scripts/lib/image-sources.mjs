// Downloads the Debian source packages that the image's notices name.
import { mkdirSync, mkdtempSync, readdirSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { copyleftSources } from '../image/copyleft.mjs'
import { baseImage } from '../image/dockerfile.mjs'
import { openDebianArchive } from './debian-archive.mjs'
import { unpackImage } from './image-contents.mjs'
import { Stop } from './run.mjs'

const notServed = "The Debian mirror did not serve the sources of the image's GPL and LGPL software."

/** @param {string} failure */
const refusal = failure => new Stop(`${failure}\n${notServed} A release with --repository must include them.`)

/** Aborts unless the mirror serves sources. Needs no image, so that a release can fail before its checks. */
export async function checkSourcesAreServed() {
  const failure = await inTemporaryFolder(folder => download(['--dsc-only', 'nftables'], folder))
  if (failure !== undefined) throw refusal(failure)
}

/**
 * Writes the folder `sources` next to an image archive, for all of its architectures. The folder is complete
 * or absent. Resolves to whether it was written.
 *
 * @param {string} archive
 * @param {{ isRequired: boolean }} options whether missing sources abort the script, or only cause a warning
 */
export async function writeImageSources(archive, { isRequired }) {
  const sources = await inTemporaryFolder(async roots => {
    await unpackImage(archive, roots)
    return readdirSync(roots, { withFileTypes: true })
      .filter(entry => entry.isDirectory())
      .flatMap(entry => copyleftSources(join(roots, entry.name)))
  })
  const folder = join(dirname(archive), 'sources')
  mkdirSync(folder)
  const failure = await download(
    [...new Set(sources.map(({ name, version }) => `${name}=${version}`))],
    folder,
  )
  if (failure === undefined) return true
  rmSync(folder, { recursive: true })
  if (isRequired) throw refusal(failure)
  console.error(`${failure}\n${notServed} The release continues without them.`)
  return false
}

/**
 * Runs `apt-get source`, which verifies each file against the signed index. Resolves to apt's error, if any.
 *
 * @param {readonly string[]} args
 * @param {string} folder
 */
async function download(args, folder) {
  try {
    const { apt } = await openDebianArchive(baseImage().suite, 'source')
    await apt(['source', '--download-only', '--only-source', ...args], folder)
    return undefined
  } catch (error) {
    // An exit code above 128 means a signal, such as Ctrl-C.
    if (!(error instanceof Stop) || error.exitCode > 128) throw error
    return error.message
  }
}

/**
 * @template T
 * @param {(folder: string) => Promise<T>} body
 */
async function inTemporaryFolder(body) {
  const folder = mkdtempSync(join(tmpdir(), 'carillon-sources-'))
  try {
    return await body(folder)
  } finally {
    rmSync(folder, { recursive: true })
  }
}
