import { createHash } from 'node:crypto'
import { mkdirSync, mkdtempSync, renameSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { basename, dirname, join } from 'node:path'
import { changedAt } from '../lib/changed-at.mjs'
import { tar } from '../lib/tar.mjs'
import { must } from './must.mjs'

/** @typedef {keyof typeof compressors} Compression */

/** Each replaces the file in its last argument by one with the `extension`. */
const compressors = {
  gzip: { args: ['--no-name'], extension: '.gz' },
  zstd: { args: ['-9', '--rm', '--quiet'], extension: '.zst' },
}

/** @param {string} name */
const ociMediaType = name => `application/vnd.oci.image.${name}`

/**
 * Writes a reproducible image archive in OCI layout to `file`. A single-platform archive also gets the
 * `docker save` manifest. `images` has one entry per architecture, and the folder `root` becomes its only
 * layer. Every runtime reads the `compression` gzip. zstd is faster, but requires containerd 1.5 or Docker 23.
 *
 * @param {{ file: string, names: string[], images: { architecture: string, root: string, config: object }[], compression?: Compression | undefined }} options
 */
export async function writeArchive({ file, names, images, compression }) {
  const folder = mkdtempSync(join(dirname(file), `.${basename(file)}-`))
  const blobs = join(folder, 'blobs', 'sha256')
  /**
   * @param {object} value
   * @param {string} mediaType
   */
  const putBlob = (value, mediaType) => {
    const text = JSON.stringify(value)
    const sum = createHash('sha256').update(text).digest('hex')
    writeFileSync(join(blobs, sum), text)
    return { mediaType, digest: `sha256:${sum}`, size: Buffer.byteLength(text) }
  }
  try {
    mkdirSync(blobs, { recursive: true })
    const entriesByImage = []
    const seconds = await changedAt()
    for (const { architecture, root, config } of images) {
      const layer = await putLayer({ root, blobs, compression })
      const configDescriptor = putBlob(
        {
          created: new Date(seconds * 1000).toISOString(),
          architecture,
          os: 'linux',
          config,
          rootfs: { type: 'layers', diff_ids: [layer.content] },
        },
        ociMediaType('config.v1+json'),
      )
      const { content: _, ...layerBlob } = layer
      const mediaType = ociMediaType('manifest.v1+json')
      const manifest = { schemaVersion: 2, mediaType, config: configDescriptor, layers: [layerBlob] }
      entriesByImage.push({
        config: configDescriptor,
        layer: layerBlob,
        entry: { ...putBlob(manifest, mediaType), platform: { architecture, os: 'linux' } },
      })
    }
    const [first] = entriesByImage
    /** @param {object[]} entries */
    const index = entries => ({
      schemaVersion: 2,
      mediaType: ociMediaType('index.v1+json'),
      manifests: entries,
    })
    const image =
      entriesByImage.length === 1
        ? first.entry
        : putBlob(index(entriesByImage.map(({ entry }) => entry)), ociMediaType('index.v1+json'))
    const named = names.map(name => ({
      ...image,
      annotations: {
        'io.containerd.image.name': name,
        'org.opencontainers.image.ref.name': name.slice(name.lastIndexOf(':') + 1),
      },
    }))
    /**
     * @param {string} name
     * @param {object} value
     */
    const write = (name, value) => writeFileSync(join(folder, name), JSON.stringify(value))
    write('oci-layout', { imageLayoutVersion: '1.0.0' })
    write('index.json', index(named))
    /** @param {{ digest: string }} descriptor */
    const pathOf = ({ digest }) => `blobs/${digest.replace(':', '/')}`
    if (entriesByImage.length === 1)
      write('manifest.json', [
        { Config: pathOf(first.config), RepoTags: names, Layers: [pathOf(first.layer)] },
      ])
    const parts = [
      'oci-layout',
      'index.json',
      ...(entriesByImage.length === 1 ? ['manifest.json'] : []),
      'blobs',
    ]
    const temporary = join(dirname(folder), `${basename(folder)}.tar`)
    await tar({ file: temporary, folder, names: parts })
    renameSync(temporary, file)
  } finally {
    rmSync(folder, { recursive: true, force: true })
  }
}

/**
 * Writes the layer blob. Returns its OCI descriptor plus `content`, the digest of the uncompressed layer.
 *
 * @param {{ root: string, blobs: string, compression: Compression | undefined }} options
 */
async function putLayer({ root, blobs, compression }) {
  const layer = join(blobs, 'layer.tar')
  /** @param {string} path */
  const digest = async path => `sha256:${(await must('sha256sum', [path], { capture: true })).split(' ')[0]}`
  await tar({ file: layer, folder: root })
  const content = await digest(layer)
  if (compression) await must(compression, [...compressors[compression].args, layer])
  const path = compression ? `${layer}${compressors[compression].extension}` : layer
  const [sum, { size }] = [compression ? await digest(path) : content, statSync(path)]
  renameSync(path, join(blobs, sum.replace('sha256:', '')))
  const mediaType = ociMediaType(compression ? `layer.v1.tar+${compression}` : 'layer.v1.tar')
  return { mediaType, digest: sum, size, content }
}
