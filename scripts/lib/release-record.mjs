// release.json tells scripts/publish.mjs what a release folder was built from, and for which addresses.
import { existsSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { manifest, readJson } from './project.mjs'
import { isTaggedRelease, publicationOf } from './publication.mjs'
import { Stop } from './run.mjs'

/**
 * @param {string} folder
 * @param {import('./publication.mjs').Publication | undefined} publication
 */
export async function writeReleaseRecord(folder, publication) {
  const { repository, registry } = publication ?? {}
  const record = { version: manifest.version, isTagged: await isTaggedRelease(), repository, registry }
  writeFileSync(join(folder, 'release.json'), `${JSON.stringify(record, undefined, 2)}\n`)
}

/**
 * Returns where the release in a folder is to be published.
 *
 * @param {string} folder
 * @throws {Stop} if the release must not be published
 */
export function publicationOfRelease(folder) {
  const file = join(folder, 'release.json')
  if (!existsSync(file))
    throw new Stop(`${folder} is not a release folder. \`npm run release\` writes one.`, 2)

  const { version, isTagged, ...options } = readJson(file)
  const publication = publicationOf(options, version)
  if (publication === undefined)
    throw new Stop(
      `${folder} was built without a repository, so its packages link to nothing. Run: npm run release -- --repository OWNER/NAME`,
    )
  if (!isTagged)
    throw new Stop(
      `${folder} was not built from a clean checkout of the tag ${publication.tag}, to which its pages link. Check out or create that tag, and build again.`,
    )
  return publication
}
