// npm run pack [-- FOLDER]: builds one tarball with all packages, and one for each single package in npm/,
// and prints how to install them.
import './lib/node-version.mjs'
import { writeFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { build } from './lib/build.mjs'
import { libraries, packPackages, singlePackages, withSiblings } from './lib/pack.mjs'
import { packJoined } from './lib/pack-joined.mjs'
import { isLinux } from './lib/platform.mjs'
import { at } from './lib/project.mjs'
import { main } from './lib/run.mjs'
import { setUp } from './lib/setup.mjs'

/**
 * Quotes a path for the user's shell, if necessary.
 *
 * @param {string} path
 */
function quoted(path) {
  if (/^[\w/.@-]+$/.test(path)) return path
  return process.platform === 'win32' ? `"${path}"` : `'${path.replaceAll("'", "'\\''")}'`
}

await main(async () => {
  const folder = resolve(process.argv[2] ?? at())
  await setUp()
  await build()
  const tarball = await packJoined(folder)
  const tarballs = await packPackages(join(folder, 'npm'))
  /** @param {{ name: string }} pkg */
  const instructions = ({ name }) => {
    const paths = withSiblings(name).map(one => quoted(tarballs[one]))
    return `${name}:\n  npm install ${paths.join(' ')}\n`
  }
  const list = join(folder, 'npm', 'install.txt')
  writeFileSync(list, singlePackages().map(instructions).join('\n'))
  if (!isLinux) console.log('Skipped: making the tarballs reproducible, which needs GNU tar and gzip.\n')
  console.log('To install one package, without the dependencies of the command line:\n')
  for (const name of libraries()) console.log(instructions({ name }))
  console.log(`The commands for all packages are in ${list}`)
  console.log('\nTo install everything, run one of these in your project:')
  for (const command of ['npm install', 'pnpm add', 'yarn add'])
    console.log(`  ${command} ${quoted(tarball)}`)
})
