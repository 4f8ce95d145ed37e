// npm run release [-- options]: writes all release artifacts into one folder. It publishes nothing; see
// scripts/README.md. Runs the packaging checks first, except with --compare. Needs root on Debian or Ubuntu,
// because the image is built without a container engine.
//   --repository OWNER/NAME    the repository on GitHub; without it, no artifact names an address
//   --registry HOST            the registry of the image and the chart (default: `ghcr.io`)
//   --to FOLDER                output folder (default: `release`)
//   --sign-with KEY            signs the checksums and the apt index with this GPG key
//   --compare FOLDER           also verifies that the release in FOLDER matches this build
//   --without-checks           skips the packaging checks, for a commit that has passed them
import './lib/node-version.mjs'
import { existsSync, renameSync, rmSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { parseArgs } from 'node:util'
import { build } from './lib/build.mjs'
import { checkSums } from './lib/checksums.mjs'
import { compareReleases } from './lib/compare-releases.mjs'
import { checkSourcesAreServed } from './lib/image-sources.mjs'
import { at, manifest } from './lib/project.mjs'
import { isTaggedRelease, publicationOf, publicationOptions } from './lib/publication.mjs'
import { releaseNotes } from './lib/release-readme.mjs'
import { main, run, Stop } from './lib/run.mjs'
import { setUp } from './lib/setup.mjs'

const releaseChecks = ['--part', '--newest-kubernetes', 'packaging', 'debian', 'upgrade']

await main(async () => {
  const { to, key, compare, publication, runsChecks } = parseOptions()
  if (existsSync(to) && !existsSync(join(to, 'SHA256SUMS')))
    throw new Stop(`${to} exists and is not a release folder. Remove it or choose another with --to.`, 2)
  if (compare !== undefined) await checkSums(compare)
  const { output } = await run('git', ['-C', at(), 'status', '--porcelain'], { capture: true })
  if (output !== '')
    console.error(
      'The working tree has uncommitted changes, or git status failed: this release is not reproducible.',
    )
  if (publication !== undefined) await checkPublishable(publication)
  await setUp(['release'], { fatal: ['release'] })
  await build()
  if (runsChecks && (await run(process.execPath, [at('scripts/test.mjs'), ...releaseChecks])).code !== 0)
    throw new Stop('The packaging checks failed, so no release was made.')
  // Imported late, because its dependencies are installed by `setUp`.
  const { writeRelease } = await import('./lib/write-release.mjs')

  const folder = `${to}.unfinished`
  rmSync(folder, { recursive: true, force: true })
  await writeRelease(folder, { key, publication })
  rmSync(to, { recursive: true, force: true })
  renameSync(folder, to)
  console.log(`\nWrote Carillon ${manifest.version} to ${to}. Its README.md lists the artifacts.`)
  return compare === undefined ? 0 : await compareReleases(to, compare)
})

/**
 * Reports now what would otherwise show only after the checks, which take an hour.
 *
 * @param {import('./lib/publication.mjs').Publication} publication
 */
async function checkPublishable(publication) {
  // Throws if the changelog lacks the version.
  releaseNotes(publication)
  await checkSourcesAreServed()
  if (!(await isTaggedRelease()))
    console.error(
      `This is no clean checkout of the tag ${publication.tag}, so the release cannot be published.`,
    )
}

function parseOptions() {
  try {
    const text = /** @type {const} */ ({ type: 'string' })
    const { values } = parseArgs({
      options: {
        to: text,
        'sign-with': text,
        compare: text,
        'without-checks': { type: 'boolean' },
        ...publicationOptions,
      },
    })
    // npm runs scripts in the repository root. Resolve paths against the user's working directory.
    /** @param {string | undefined} given */
    const path = given => given && resolve(process.env.INIT_CWD ?? '', given)
    return {
      to: path(values.to) ?? at('release'),
      key: values['sign-with'],
      compare: path(values.compare),
      publication: publicationOf(values),
      runsChecks: values.compare === undefined && !values['without-checks'],
    }
  } catch (error) {
    throw new Stop(/** @type {Error} */ (error).message, 2)
  }
}
