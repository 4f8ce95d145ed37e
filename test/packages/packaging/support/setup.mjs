// Packs the combined `carillon` package, and installs it into an empty project.
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { joinPackages } from '../../../../scripts/lib/one-package.mjs'
import { at, manifest } from '../../../../scripts/lib/project.mjs'
import { run } from '../../../../scripts/lib/run.mjs'

/**
 * @param {string} cwd
 * @param {...string} words
 */
async function npm(cwd, ...words) {
  const { code, output } = await run('npm', words, { cwd, capture: true })
  if (code !== 0) throw new Error(`npm ${words.join(' ')}\n${output}`)
}

/** @param {{ provide(key: 'carillon', value: string): void }} project */
export default async function setup({ provide }) {
  // Outside the repository, because any directory inside it could resolve the workspace packages.
  const folder = mkdtempSync(join(tmpdir(), 'carillon-packages-'))
  await joinPackages()
  await npm(at(), 'pack', '--ignore-scripts', '--pack-destination', folder)
  const project = join(folder, 'project')
  mkdirSync(project)
  writeFileSync(join(project, 'package.json'), '{ "private": true, "type": "module" }\n')
  const others = [`@kubernetes/client-node@${manifest.devDependencies['@kubernetes/client-node']}`]
  const tarball = join(folder, `${manifest.name}-${manifest.version}.tgz`)
  await npm(project, 'install', '--prefer-offline', '--no-audit', '--no-fund', tarball, ...others)
  provide('carillon', project)
  return () => rmSync(folder, { recursive: true, force: true })
}
