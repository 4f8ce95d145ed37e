// The GPL and the LGPL require that the source accompanies the binaries. This file identifies those sources.
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { fieldsOf } from '../lib/image-contents.mjs'

/** @typedef {{ name: string, version: string, binaries: string[] }} SourcePackage */

/**
 * The source packages of all Debian packages in an image whose `copyright` file mentions the GPL or the LGPL.
 *
 * @param {string} root the image's root file system
 * @returns {SourcePackage[]}
 */
export function copyleftSources(root) {
  /** @param {string} path */
  const read = path => readFileSync(join(root, path), 'utf8')
  const status = 'var/lib/dpkg/status.d'
  /** @type {Map<string, SourcePackage>} */
  const sources = new Map()
  for (const binary of readdirSync(join(root, status)).sort()) {
    if (!/GPL|General\s+Public\s+License/.test(read(`usr/share/doc/${binary}/copyright`))) continue
    const [{ Source = binary, Version }] = fieldsOf(read(`${status}/${binary}`))
    // `Source` is "name (version)" if the versions differ, as after a rebuild for one architecture.
    const [name, version = Version] = Source.replaceAll(/[()]/g, '').split(' ')
    const key = `${name} ${version}`
    sources.set(key, { name, version, binaries: [...(sources.get(key)?.binaries ?? []), binary] })
  }
  return [...sources].sort(([a], [b]) => (a < b ? -1 : 1)).map(([, source]) => source)
}

/**
 * The section of an image's notices that names these source packages.
 *
 * @param {string} root the image's root file system
 */
export function copyleftNotice(root) {
  const lines = copyleftSources(root).map(
    ({ name, version, binaries }) => `  ${name} ${version} (${binaries.join(', ')})`,
  )
  return `Debian packages

The image contains unmodified programs and libraries of Debian. Their licences are in
/usr/share/doc/*/copyright. Those under the GPL or the LGPL were built from these Debian
source packages, each listed with its version and its binary packages:

${lines.join('\n')}

A published release of Carillon has these source packages in its folder image/sources.
Debian also keeps them at https://snapshot.debian.org/.
`
}
