import { mkdirSync, readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { at } from '../lib/project.mjs'
import { run } from '../lib/run.mjs'
import { must } from './must.mjs'
import { buildArgument } from './name.mjs'

const capture = { capture: true }

/** Supported container engines, in order of preference. */
export const engines = ['docker', 'podman', 'buildah']

/** Returns the first engine whose `version` command succeeds. For Docker, this also checks the daemon. */
export async function workingEngine(names = engines) {
  for (const name of names) if ((await run(name, ['version'], capture)).code === 0) return name
  return undefined
}

/**
 * Builds deploy/Dockerfile. `extra` is passed on to the engine.
 *
 * @param {string} engine
 * @param {{ names: string[], platform: string | undefined, extra: string[] }} options
 */
export async function buildWith(engine, { names, platform, extra }) {
  const args = names.flatMap(name => ['--tag', name])
  args.push('--build-arg', await buildArgument())
  if (platform !== undefined) args.push('--platform', platform)
  await must(engine, ['build', '--file', at('deploy/Dockerfile'), ...args, ...extra, at('.')])
}

/**
 * Saves an image with all its tags to a new archive in `docker save` format.
 *
 * @param {string} engine
 * @param {string[]} names
 * @param {string} file
 */
export async function saveWith(engine, names, file) {
  if (engine === 'docker') await must(engine, ['save', '--output', file, ...names])
  else if (engine === 'podman')
    await must(engine, ['save', '--format', 'docker-archive', '--output', file, ...names])
  else {
    const [name] = names
    await must(engine, ['push', name, `docker-archive:${file}:${name}`])
    await setRepoTags(file, names)
  }
}

/**
 * Sets the tags in an archive's manifest, because buildah writes only one tag.
 *
 * @param {string} file
 * @param {string[]} names
 */
async function setRepoTags(file, names) {
  const folder = `${file}.parts`
  mkdirSync(folder)
  try {
    await must('tar', ['--extract', '--directory', folder, '--file', file])
    const path = join(folder, 'manifest.json')
    const [image] = JSON.parse(readFileSync(path, 'utf8'))
    writeFileSync(path, JSON.stringify([{ ...image, RepoTags: names }]))
    // List the entries by name: some readers do not recognize `./manifest.json`.
    await must('tar', ['--directory', folder, '--create', '--file', `${file}.named`, ...readdirSync(folder)])
    renameSync(`${file}.named`, file)
  } finally {
    rmSync(folder, { recursive: true })
  }
}

/**
 * Extracts the file system of an image into `root`.
 *
 * @param {string} engine
 * @param {string} name
 * @param {string} root
 */
export async function unpackWith(engine, name, root) {
  if (engine === 'buildah') {
    const id = await must(engine, ['from', '--pull-never', name], capture)
    await must('cp', ['--archive', `${await must(engine, ['mount', id], capture)}/.`, root])
    await must(engine, ['rm', id], capture)
  } else {
    const archive = `${root}.tar`
    const id = await must(engine, ['create', name], capture)
    await must(engine, ['export', '--output', archive, id])
    await must(engine, ['rm', id], capture)
    await must('tar', ['--extract', '--directory', root, '--file', archive])
  }
}
