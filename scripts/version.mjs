// Called by `lerna version` after it bumps the packages and before it commits. Updates the version in all
// other files.
import { at, manifest, readJson } from './lib/project.mjs'
import { main, run } from './lib/run.mjs'
import { setVersion, setVersionInPages } from './lib/versions.mjs'

/** These pages and folders name versions other than the current one. */
const histories = [
  'CHANGELOG.md',
  'api/',
  'docs/benchmarks.md',
  'bench/README.md',
  // It names the versions of other programs, such as nft 1.0.6.
  'docs/comparison.md',
]

/** @param {string} page */
const isHistory = page => histories.some(path => page.startsWith(path))

await main(async () => {
  const from = manifest.version
  const to = readJson(at('packages/core/package.json')).version
  const { output } = await run('git', ['ls-files', '*.md'], { capture: true })
  const pages = output.split('\n').filter(page => page !== '' && !isHistory(page))

  const files = [...setVersion(from, to), ...setVersionInPages(pages, from, to)]
  return (await run('git', ['add', ...files])).code
})
