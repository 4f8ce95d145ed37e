// The licences of the third-party code that an artifact contains. The bundlers strip them from the code.
import { readdirSync, readFileSync, realpathSync } from 'node:fs'
import { createRequire } from 'node:module'
import { join, resolve } from 'node:path'
import { at, readJson } from './project.mjs'

export const noticesFile = 'THIRD-PARTY-NOTICES.txt'

/** The MIT licence requires its text in every copy, even if the package itself omits the text. */
const mitTerms = `Permission is hereby granted, free of charge, to any person obtaining a copy
of this software and associated documentation files (the "Software"), to deal
in the Software without restriction, including without limitation the rights
to use, copy, modify, merge, publish, distribute, sublicense, and/or sell
copies of the Software, and to permit persons to whom the Software is
furnished to do so, subject to the following conditions:

The above copyright notice and this permission notice shall be included in all
copies or substantial portions of the Software.

THE SOFTWARE IS PROVIDED "AS IS", WITHOUT WARRANTY OF ANY KIND, EXPRESS OR
IMPLIED, INCLUDING BUT NOT LIMITED TO THE WARRANTIES OF MERCHANTABILITY,
FITNESS FOR A PARTICULAR PURPOSE AND NONINFRINGEMENT. IN NO EVENT SHALL THE
AUTHORS OR COPYRIGHT HOLDERS BE LIABLE FOR ANY CLAIM, DAMAGES OR OTHER
LIABILITY, WHETHER IN AN ACTION OF CONTRACT, TORT OR OTHERWISE, ARISING FROM,
OUT OF OR IN CONNECTION WITH THE SOFTWARE OR THE USE OR OTHER DEALINGS IN THE
SOFTWARE.`

/** The files with a package's own terms, and with those of the code that it has copied. */
const licenceFile = /^(third[-_]?party[-_]?)?(licen[cs]es?|copying|notices?)\b(?!.*\.[cm]?js$)/i

/** Precedes each section of a notices file. */
export const noticeSeparator = `\n${'='.repeat(80)}\n`

/** The packages whose build runs a bundler. Each records the bundler's inputs in `build/bundled.json`. */
export const bundlingPackages = ['cli', 'web']

/**
 * The files that the last build has bundled into a package.
 *
 * @param {string} name the package's folder
 * @returns {string[]}
 */
export function bundledInto(name) {
  /** @type {string[]} */
  const inputs = readJson(at('packages', name, 'build/bundled.json'))
  return inputs.map(input => resolve(at('packages', name), input))
}

/** The files that the last build has bundled into any package, and the headers that the addon is compiled with. */
export const bundledFiles = () => [
  ...bundlingPackages.flatMap(bundledInto),
  createRequire(at('packages/sockets/package.json')).resolve('node-api-headers'),
]

/**
 * Returns the text of a notices file.
 *
 * @param {readonly string[]} files absolute paths of the files in the artifact; those of third-party packages count
 * @param {string} [nodeLicence] the path of the licence of Node.js, if the artifact contains Node.js
 */
export function noticesOf(files, nodeLicence) {
  const folders = new Set(files.flatMap(file => packageFolderOf(file) ?? []))
  // Sorted by text, because the paths depend on the package manager.
  const notices = [...new Set([...folders].map(noticeOfPackage))].sort()
  if (nodeLicence !== undefined) notices.push(`Node.js\n\n${textOf(nodeLicence)}`)
  const introduction = 'Carillon contains the following third-party software, each under its own licence.'
  return [introduction, ...notices].map(section => `${section}\n`).join(noticeSeparator)
}

/** @param {string} file */
function packageFolderOf(file) {
  const [folder] = /^.*[\\/]node_modules[\\/](?:@[^\\/]+[\\/])?[^\\/]+(?=[\\/])/.exec(file) ?? []
  return folder && realpathSync(folder)
}

/** @param {string} folder */
function noticeOfPackage(folder) {
  const { name, version, license, author } = readJson(join(folder, 'package.json'))
  const texts = readdirSync(folder, { withFileTypes: true })
    .filter(entry => entry.isFile() && licenceFile.test(entry.name))
    .map(entry => textOf(join(folder, entry.name)))
    .sort()
  if (texts.length === 0) {
    const owner = author?.name ?? author ?? `the authors of ${name}`
    texts.push(`By ${owner}, under the licence ${license}. The package has no licence file.`)
    if (license === 'MIT') texts.push(`Copyright (c) ${owner}`, mitTerms)
  }
  return [`${name} ${version}`, ...texts].join('\n\n')
}

/** @param {string} path */
const textOf = path => readFileSync(path, 'utf8').replaceAll('\r\n', '\n').trimEnd()
