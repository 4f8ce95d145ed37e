// node scripts/publish.mjs [--from FOLDER] [TARGET...]: publishes the folder that `npm run release -- --repository`
// has written (default: `release`). What is already published is skipped, so a rerun completes a partial release.
// Log in to each target first; see scripts/README.md. By default, all targets run, in this order:
//   image     needs skopeo
//   chart     needs skopeo and helm, both logged in: a chart that skopeo may not read counts as unpublished
//   npm       publishes to the registry of npm's configuration
//   github    needs gh, and the tag in the repository
import './lib/node-version.mjs'
import { resolve } from 'node:path'
import { parseArgs } from 'node:util'
import { checkSums } from './lib/checksums.mjs'
import { at } from './lib/project.mjs'
import { publicationOfRelease } from './lib/release-record.mjs'
import { main, Stop } from './lib/run.mjs'
import { publishOnGitHub } from './publish/github.mjs'
import { publishPackages } from './publish/npm.mjs'
import { publishChart, publishImage } from './publish/registry.mjs'

/** Nothing is published before the artifacts that it refers to. */
const targets = { image: publishImage, chart: publishChart, npm: publishPackages, github: publishOnGitHub }

await main(async () => {
  const { folder, wanted } = parseOptions()
  const publication = publicationOfRelease(folder)
  await checkSums(folder)

  for (const [name, publish] of Object.entries(targets))
    if (wanted.includes(name)) await publish(folder, publication)
})

function parseOptions() {
  try {
    const { values, positionals } = parseArgs({
      options: { from: { type: 'string' } },
      allowPositionals: true,
    })
    const all = Object.keys(targets)
    const unknown = positionals.find(name => !all.includes(name))
    if (unknown !== undefined) throw new Error(`Unknown target ${unknown}. Use ${all.join(', ')}.`)
    return {
      folder: resolve(values.from ?? at('release')),
      wanted: positionals.length > 0 ? positionals : all,
    }
  } catch (error) {
    throw new Stop(/** @type {Error} */ (error).message, 2)
  }
}
