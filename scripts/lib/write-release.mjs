import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { aptIndex } from './apt-index.mjs'
import { chartPackage } from './chart-package.mjs'
import { writeChecksums } from './checksums.mjs'
import { debianPackage, debianVersionOfBuild } from './debian-package.mjs'
import { writeImageSources } from './image-sources.mjs'
import { packPackages } from './pack.mjs'
import { packJoined } from './pack-joined.mjs'
import { at, manifest } from './project.mjs'
import { releaseNotes, releaseReadme } from './release-readme.mjs'
import { writeReleaseRecord } from './release-record.mjs'
import { run, Stop } from './run.mjs'
import { sign } from './sign.mjs'

/**
 * Writes all release artifacts from the current build into a new folder. Signs them if a GPG `key` is given.
 *
 * @param {string} folder
 * @param {{ key: string | undefined, publication: import('./publication.mjs').Publication | undefined }} options
 */
export async function writeRelease(folder, { key, publication }) {
  const { version } = manifest
  const image = join(folder, 'image', `carillon-${version}.tar`)
  const addresses = publication
    ? ['--repository', publication.repository, '--registry', publication.registry]
    : []
  await script('image.mjs', '--platform', 'linux/amd64,linux/arm64', '--save', image, ...addresses)
  const hasSources = await writeImageSources(image, { isRequired: publication !== undefined })
  await packPackages(join(folder, 'npm'), publication)
  await packJoined(folder, publication)
  await chartPackage(join(folder, 'chart'), publication)
  await script('docs.mjs', '--to', join(folder, 'manual'), '--base', '/manual/', ...addresses)
  const apt = join(folder, 'apt')
  mkdirSync(apt)
  const debianVersion = await debianVersionOfBuild()
  for (const arch of ['x64', 'arm64'])
    await debianPackage({ folder: apt, arch, version: debianVersion, publication })
  await aptIndex(apt)
  await script('bill-of-materials.mjs', join(folder, `carillon-${version}.cdx.json`), image)
  if (key !== undefined) await sign(key, join(apt, 'Release'), { inline: join(apt, 'InRelease') })
  writeFileSync(join(folder, 'README.md'), releaseReadme(version, hasSources))
  if (publication !== undefined) writeFileSync(join(folder, 'NOTES.md'), releaseNotes(publication))
  await writeReleaseRecord(folder, publication)
  writeChecksums(folder)
  if (key !== undefined) await sign(key, join(folder, 'SHA256SUMS'))
}

/**
 * @param {string} name
 * @param {...string} args
 */
async function script(name, ...args) {
  const { code } = await run(process.execPath, [at('scripts', name), ...args], { env: { INIT_CWD: '' } })
  if (code !== 0) throw new Stop(`scripts/${name} failed.`)
}
