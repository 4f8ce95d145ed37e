import { cpSync, mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { finishTarball } from './finish-tarball.mjs'
import { joinPackages } from './one-package.mjs'
import { isLinux } from './platform.mjs'
import { at, manifest } from './project.mjs'
import { run, Stop } from './run.mjs'

/**
 * Packs the all-in-one package `carillon` from the current build into `folder`. Returns the tarball's path.
 *
 * @param {string} folder
 * @param {import('./publication.mjs').Publication} [publication]
 */
export async function packJoined(folder, publication) {
  await joinPackages()
  // The V8 code cache is valid only for this Node version.
  const bundles = at('lib/cli/dist/bundle')
  for (const name of readdirSync(bundles).filter(file => file.endsWith('.cache'))) rmSync(join(bundles, name))
  mkdirSync(folder, { recursive: true })
  await packWithoutScripts(resolve(folder))
  const tarball = join(folder, `${manifest.name}-${manifest.version}.tgz`)
  if (isLinux) await finishTarball(tarball, '', publication)
  return tarball
}

/**
 * Packs a copy of the package. The scripts work only in a clone, and npm would ask users to approve `prepare`.
 * `private` keeps only the clone from being published.
 *
 * @param {string} folder
 */
async function packWithoutScripts(folder) {
  const copy = mkdtempSync(join(tmpdir(), 'carillon-pack-'))
  try {
    for (const path of [...manifest.files, 'README.md', 'LICENSE'])
      cpSync(at(path), join(copy, path), { recursive: true })
    writeFileSync(
      join(copy, 'package.json'),
      `${JSON.stringify({ ...manifest, scripts: undefined, private: undefined }, undefined, 2)}\n`,
    )
    const { code, output } = await run('npm', ['pack', '--pack-destination', folder], {
      cwd: copy,
      capture: true,
    })
    if (code !== 0) throw new Stop(`npm could not pack the package carillon.\n${output}`)
  } finally {
    rmSync(copy, { recursive: true })
  }
}
