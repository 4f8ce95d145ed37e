import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { run, Stop } from './run.mjs'

/** @typedef {{ digest: string }} Descriptor */
/** @typedef {{ config: Descriptor, layers: Descriptor[], manifests?: Descriptor[] }} Manifest An OCI manifest, or an index. */

/**
 * Lists the images in an archive written by `npm run image`. `layers` are paths inside the archive.
 *
 * @param {string} archive
 */
async function imagesIn(archive) {
  /** @param {string} path */
  const read = async path => JSON.parse(await must('tar', ['-xOf', archive, path]))
  /** @param {Descriptor} descriptor */
  const pathOf = ({ digest }) => `blobs/${digest.replace(':', '/')}`
  const [first] = (await read('index.json')).manifests
  /** @type {Manifest} */
  const found = await read(pathOf(first))
  /** @type {Manifest[]} */
  const manifests =
    found.manifests === undefined
      ? [found]
      : await Promise.all(found.manifests.map(descriptor => read(pathOf(descriptor))))
  return Promise.all(
    manifests.map(async ({ config, layers }) => ({
      config: await read(pathOf(config)),
      layers: layers.map(pathOf),
    })),
  )
}

/**
 * @param {string} command
 * @param {string[]} args
 */
async function must(command, args) {
  const { code, output } = await run(command, args, { capture: true })
  if (code !== 0) throw new Stop(`${output}${command} failed.`)
  return output
}

/** `zstd -dcf` also handles gzip and passes uncompressed input through. */
const layer = 'tar -xOf "$1" "$2" | zstd -dcf | tar'

/**
 * Returns the control fields, such as `Package`, of the Debian packages in an archive's images.
 *
 * @param {string} archive
 */
export async function debianPackagesOf(archive) {
  const found = []
  const script = `${layer} -xO --wildcards "./var/lib/dpkg/status.d/*"`
  for (const { layers } of await imagesIn(archive))
    for (const path of layers) found.push(...fieldsOf(await must('sh', ['-ec', script, 'sh', archive, path])))
  return found
}

/**
 * Parses the stanzas of dpkg status files.
 *
 * @param {string} text
 * @returns {Record<string, string>[]}
 */
export const fieldsOf = text =>
  text
    .split(/^(?=Package: )/m)
    .map(stanza =>
      Object.fromEntries([...stanza.matchAll(/^(\S+): (.*)$/gm)].map(([, name, value]) => [name, value])),
    )

/**
 * Extracts each image of an archive to `folder/<architecture>`, and its configuration to
 * `<architecture>.json`.
 *
 * @param {string} archive
 * @param {string} folder
 */
export async function unpackImage(archive, folder) {
  for (const { config, layers } of await imagesIn(archive)) {
    const { rootfs: _, ...settings } = config
    const root = join(folder, config.architecture)
    mkdirSync(root)
    writeFileSync(`${root}.json`, JSON.stringify(settings))
    for (const path of layers)
      await must('sh', ['-ec', `${layer} -x --directory "$3"`, 'sh', archive, path, root])
  }
}
