import { existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, symlinkSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { aptIndex } from './apt-index.mjs'
import { filesBelow, sha256 } from './checksums.mjs'
import { unpackImage } from './image-contents.mjs'
import { run, Stop } from './run.mjs'

/** Files derived from the other files or from a signing key, and the site, whose build is not reproducible. */
const derived = /^(SHA256SUMS|apt\/(Packages|Release|InRelease)$|manual\/)/

/**
 * Compares the release folders `own` and `theirs` file by file and prints the results. The V8 code cache in
 * images and Debian packages is not reproducible and is ignored. Returns an exit code.
 *
 * @param {string} own
 * @param {string} theirs
 */
export async function compareReleases(own, theirs) {
  const work = mkdtempSync(join(tmpdir(), 'carillon-compare-'))
  try {
    const names = [...new Set([own, theirs].flatMap(filesBelow))].filter(name => !derived.test(name)).sort()
    const mismatches = []
    console.log(`\n${theirs}, compared with the local build:`)
    for (const name of names) {
      const verdict = await compareFile(join(own, name), join(theirs, name), work)
      console.log(`  ${name}: ${verdict}`)
      if (!verdict.startsWith('the same')) mismatches.push(name)
    }
    if (!(await isIndexOf(join(theirs, 'apt'), work))) mismatches.push('apt/Packages')
    console.log(
      mismatches.length === 0 ? 'The releases match.' : `The releases differ in: ${mismatches.join(', ')}`,
    )
    return mismatches.length === 0 ? 0 : 1
  } finally {
    rmSync(work, { recursive: true })
  }
}

/**
 * @param {string} own
 * @param {string} theirs
 * @param {string} work
 */
async function compareFile(own, theirs, work) {
  for (const file of [own, theirs]) if (!existsSync(file)) return `missing in ${file}`
  if (sha256(own) === sha256(theirs)) return 'the same'
  const unpack = own.endsWith('.deb') ? unpackPackage : own.endsWith('.tar') ? unpackImage : undefined
  if (unpack === undefined) return 'DIFFERENT'
  const folders = ['own', 'theirs'].map(name => join(work, name))
  for (const [i, file] of [own, theirs].entries()) {
    mkdirSync(folders[i])
    await unpack(file, folders[i])
  }
  const args = ['--recursive', '--brief', '--no-dereference', '--exclude=*.cache', ...folders]
  const { code, output } = await run('diff', args, { capture: true })
  for (const folder of folders) rmSync(folder, { recursive: true })
  return code === 0 ? 'the same, except for the V8 code cache' : `DIFFERENT\n${output.trimEnd()}`
}

/**
 * @param {string} file
 * @param {string} folder
 */
async function unpackPackage(file, folder) {
  const { code, output } = await run('dpkg-deb', ['--raw-extract', file, folder], { capture: true })
  if (code !== 0) throw new Stop(`${output}${file} could not be unpacked.`)
}

/**
 * Whether the apt index in `folder` matches the packages there.
 *
 * @param {string} folder
 * @param {string} work
 */
async function isIndexOf(folder, work) {
  const copy = join(work, 'apt')
  mkdirSync(copy)
  for (const name of readdirSync(folder).filter(name => name.endsWith('.deb')))
    symlinkSync(join(folder, name), join(copy, name))
  await aptIndex(copy)
  return ['Packages', 'Release'].every(
    name =>
      existsSync(join(folder, name)) &&
      readFileSync(join(copy, name)).equals(readFileSync(join(folder, name))),
  )
}
