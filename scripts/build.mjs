// npm run build: installs missing dependencies, then builds all artifacts.
import './lib/node-version.mjs'
import { build } from './lib/build.mjs'
import { main } from './lib/run.mjs'
import { setUp } from './lib/setup.mjs'

await main(async () => {
  await setUp()
  await build()
  console.log(
    'Built. `node_modules/.bin/carillon --help` lists the commands; README.md says how to install it.',
  )
})
