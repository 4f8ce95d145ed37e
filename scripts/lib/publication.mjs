// Where a release is published. All addresses in its artifacts follow from one GitHub repository.
import { writeFileSync } from 'node:fs'
import { at, manifest, readJson } from './project.mjs'
import { run, Stop } from './run.mjs'

/**
 * @typedef {object} Publication
 * @property {string} repository `OWNER/NAME` on GitHub
 * @property {string} registry the host of the image and the chart
 * @property {string} version
 * @property {boolean} isPrerelease
 * @property {string} tag the git tag
 * @property {string} url the repository's page
 * @property {string} site the repository's site on GitHub Pages, with a final slash
 * @property {string} release the page of the release
 * @property {string} image without a tag
 * @property {string} charts the parent of the chart in the registry, without `oci://`
 */

/** The options that `publicationOf` reads, for `parseArgs`. */
export const publicationOptions = /** @type {const} */ ({
  repository: { type: 'string' },
  registry: { type: 'string' },
})

/**
 * Returns undefined without a repository: the artifacts then name no address.
 *
 * @param {{ repository?: string | undefined, registry?: string | undefined }} options
 * @param {string} [version]
 * @returns {Publication | undefined}
 */
export function publicationOf({ repository, registry }, version = manifest.version) {
  if (repository === undefined) {
    if (registry !== undefined) throw new Stop('--registry needs --repository.', 2)
    return undefined
  }
  const [, owner, name] = /^(\w[\w-]*)\/([\w.-]+)(?<!\.git)$/.exec(repository) ?? []
  if (owner === undefined) throw new Stop(`--repository: "${repository}" is not OWNER/NAME, as on GitHub.`, 2)
  registry ??= 'ghcr.io'
  if (!/^[a-z\d.-]+(:\d+)?$/.test(registry))
    throw new Stop(`--registry: "${registry}" is not a host name with an optional port.`, 2)

  // npm compares the repository with the provenance case by case, whereas registries allow only lower case.
  const url = `https://github.com/${repository}`
  const namespace = `${registry}/${owner.toLowerCase()}`
  const tag = `v${version}`
  const host = `${owner.toLowerCase()}.github.io`
  return {
    repository,
    registry,
    version,
    isPrerelease: version.includes('-'),
    tag,
    url,
    // GitHub serves the repository that is named after the host at the root.
    site: name.toLowerCase() === host ? `https://${host}/` : `https://${host}/${name}/`,
    release: `${url}/releases/tag/${tag}`,
    image: `${namespace}/carillon`,
    charts: `${namespace}/charts`,
  }
}

/**
 * The argument of `npm install` for a package of this release.
 *
 * @param {string} name
 * @param {Publication} publication
 */
export const npmSpecOf = (name, { isPrerelease }) => (isPrerelease ? `${name}@next` : name)

/**
 * The arguments that name the chart of this release for Helm.
 *
 * @param {Publication} publication
 */
export const chartOf = ({ charts, version }) => `oci://${charts}/carillon --version ${version}`

/**
 * The fields of a package.json that link to the project.
 *
 * @param {string} directory the package's folder in the repository; empty for the root
 * @param {Publication} publication
 */
export const manifestLinksOf = (directory, { url, site }) => ({
  repository: { type: 'git', url: `git+${url}.git`, ...(directory && { directory }) },
  homepage: site,
  bugs: { url: `${url}/issues` },
})

/**
 * Makes the published image the default of `carillon control-plane`, in an artifact's copy of the program.
 *
 * @param {string} file the copy's package.json of `@carillon/cli`, which packages/cli/src/version.ts reads
 * @param {Publication} publication
 */
export function setDefaultImage(file, { image }) {
  writeFileSync(file, `${JSON.stringify({ ...readJson(file), imageRepository: image }, undefined, 2)}\n`)
}

/** Whether the working tree is exactly the commit that has the tag of its version. */
export async function isTaggedRelease() {
  /** @param {...string} args */
  const git = (...args) => run('git', ['-C', at(), ...args], { capture: true })
  const [status, tags] = [await git('status', '--porcelain'), await git('tag', '--points-at', 'HEAD')]
  return status.output === '' && tags.output.split('\n').includes(`v${manifest.version}`)
}
