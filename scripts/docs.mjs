// npm run docs [-- options]: builds the documentation site from the Markdown pages, with the API reference.
//   --to FOLDER    output folder (default: `site/dist`); it is replaced if it holds an earlier site
//   --base PATH    the path at which a web server has the site (default: `/`)
//   --repository OWNER/NAME, --registry HOST    as for `npm run release`: the site links to the source, and installs by name
import './lib/node-version.mjs'
import { existsSync, readdirSync, rmSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { parseArgs } from 'node:util'
import { build, step } from './lib/build.mjs'
import { at, manifest } from './lib/project.mjs'
import { publicationOf, publicationOptions } from './lib/publication.mjs'
import { main, run, Stop } from './lib/run.mjs'
import { setUp } from './lib/setup.mjs'
import { copyPages } from './lib/site-pages.mjs'

await main(async () => {
  const { to, base, publication } = parseOptions()
  // VitePress empties the folder.
  const isForeign = existsSync(to) && readdirSync(to).length > 0 && !existsSync(join(to, 'hashmap.json'))
  if (isForeign) throw new Stop(`${to} exists and is not a site. Remove it or choose another with --to.`, 2)
  await setUp([])
  await build()
  await installTools()

  rmSync(at('site/pages'), { recursive: true, force: true })
  copyPages(at('site/pages'), base, publication)
  // For site/.vitepress/config.mjs.
  process.env.CARILLON_SOURCE_URL = publication?.url ?? ''
  const vitepress = at('site/node_modules/vitepress/bin/vitepress.js')
  await step(
    'The site does not build.',
    [vitepress, 'build', at('site'), '--outDir', to, '--base', base],
    false,
  )
  const typedoc = at('node_modules/typedoc/bin/typedoc')
  await step('The API reference does not build.', [typedoc, '--out', join(to, 'api')], true)
  console.log(`Wrote the site to ${to}. Serve that folder at ${base} with any web server.`)
  return 0
})

async function installTools() {
  const args = ['--yes', manifest.packageManager, 'install', '--ignore-workspace', '--frozen-lockfile']
  const { code, output } = await run('npx', args, { cwd: at('site'), capture: true, env: { CI: 'true' } })
  if (code !== 0) throw new Stop(`${output}The tools of the site could not be installed.`)
}

function parseOptions() {
  try {
    const { values } = parseArgs({
      options: { to: { type: 'string' }, base: { type: 'string', default: '/' }, ...publicationOptions },
    })
    if (!/^\/(?:[\w.-]+\/)*$/.test(values.base))
      throw new Error('--base must begin and end with "/", as in /manual/.')
    // npm runs scripts in the repository root. Resolve the path against the user's working directory.
    const to = values.to === undefined ? at('site/dist') : resolve(process.env.INIT_CWD ?? '', values.to)
    return { to, base: values.base, publication: publicationOf(values) }
  } catch (error) {
    throw new Stop(/** @type {Error} */ (error).message, 2)
  }
}
