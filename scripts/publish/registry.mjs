import { join } from 'node:path'
import { lookUp, upload } from './commands.mjs'

/** @import { Publication } from '../lib/publication.mjs' */

/**
 * GitHub's registry can also deny access to a package that does not exist yet. If the package does exist, the same
 * credentials cannot overwrite it either. So skopeo must be logged in as the same user as Helm.
 */
const absent = /manifest unknown|name unknown|denied|\b403 \(?Forbidden/i

/**
 * @param {string} reference
 * @param {() => Promise<unknown>} push
 */
async function pushOnce(reference, push) {
  const manifest = await lookUp('skopeo', ['inspect', '--raw', `docker://${reference}`], absent)
  if (manifest !== undefined) return console.log(`Skipped ${reference}, which is already published.`)
  await push()
  console.log(`Published ${reference}.`)
}

/**
 * Pushes the image, with all its architectures. The registry sets the tag last, so a tag means a complete image.
 *
 * @param {string} folder
 * @param {Publication} publication
 */
export function publishImage(folder, { image, version }) {
  const archive = `oci-archive:${join(folder, 'image', `carillon-${version}.tar`)}:${version}`
  const reference = `${image}:${version}`
  return pushOnce(reference, () => upload('skopeo', ['copy', '--all', archive, `docker://${reference}`]))
}

/**
 * @param {string} folder
 * @param {Publication} publication
 */
export function publishChart(folder, { charts, version }) {
  const file = join(folder, 'chart', `carillon-${version}.tgz`)
  return pushOnce(`${charts}/carillon:${version}`, () => upload('helm', ['push', file, `oci://${charts}`]))
}
