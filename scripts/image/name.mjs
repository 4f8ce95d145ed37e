import { createHash } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { defined } from '../lib/defined.mjs'
import { at, readJson } from '../lib/project.mjs'
import { run } from '../lib/run.mjs'

/** Git pathspecs of the image's build inputs. */
const sources = ['packages', 'deploy/Dockerfile', 'scripts', ':(glob)*', ':(exclude,glob)*.md']

/**
 * Returns the image tags. The first contains the commit and a digest of uncommitted changes, because
 * Kubernetes only replaces Pods when the tag changes. The second is the plain version, which the manifests
 * use.
 */
export async function tags() {
  const { version } = readJson(at('packages/cli/package.json'))
  const commit = await git('rev-parse', '--short=7', 'HEAD')
  if (commit === undefined) return [version]
  const added = defined(
    await git('ls-files', '--others', '--exclude-standard', '--', ...sources),
    'the output of git ls-files',
  )
    .split('\n')
    .filter(Boolean)
  const contents = added.map(path => readFileSync(at(path), 'latin1'))
  const changes = [await git('diff', '--binary', 'HEAD', '--', ...sources), ...added, ...contents].join('')
  const digest = createHash('sha256').update(changes).digest('hex').slice(0, 7)
  return [[version, commit.trim(), ...(changes === '' ? [] : [digest])].join('-'), version]
}

/** Returns the build argument of deploy/Dockerfile, as an assignment. */
export const buildArgument = async () => `CARILLON_COMMIT=${(await git('rev-parse', 'HEAD'))?.trim() ?? ''}`

/**
 * Returns git's output, or undefined if git fails, as it does outside a checkout. `safe.directory` allows a
 * checkout that another user owns.
 *
 * @param {...string} args
 */
async function git(...args) {
  const { code, output } = await run('git', ['-c', `safe.directory=${at()}`, ...args], { capture: true })
  return code === 0 ? output : undefined
}

/**
 * Returns the fully qualified image name. podman would prefix a short name with `localhost`, which the nodes
 * do not resolve to.
 *
 * @param {string} tag
 */
export const reference = tag => `docker.io/library/carillon:${tag}`

/**
 * Returns instructions for deploying this tag.
 *
 * @param {string} tag
 */
export const usage = tag => `The image is carillon:${tag}. To install it, or to upgrade to it:
  Helm:       --set image.tag=${tag}
  kustomize:  images: [{ name: carillon, newTag: ${tag} }]`
