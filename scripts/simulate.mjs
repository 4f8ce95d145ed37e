// npm run simulate -- --help: runs whole speakers under random faults; see test/support/simulator/README.md.
// The simulator is bundled from the sources, so it needs no build.
import './lib/node-version.mjs'
import { rmSync } from 'node:fs'
import { createRequire } from 'node:module'
import { pathToFileURL } from 'node:url'
import { at } from './lib/project.mjs'
import { installDependencies } from './lib/setup.mjs'

await installDependencies()
// Two folders deep, like test/support/previous-release.ts, which locates the repository from its own URL.
const outfile = at(`node_modules/.cache/simulator-${process.pid}.mjs`)
process.on('exit', () => rmSync(outfile, { force: true }))
await createRequire(at('test/package.json'))('esbuild').build({
  entryPoints: [at('test/support/simulator/main.ts')],
  outfile,
  bundle: true,
  platform: 'node',
  target: 'node20',
  format: 'esm',
  conditions: ['@carillon/source'],
})
await import(pathToFileURL(outfile).href)
