// The `prepare` lifecycle script. npm, pnpm and yarn run it after an install in this repository, including an
// install from git. Builds the contents of the package `carillon`.
import './lib/node-version.mjs'
import { existsSync, readdirSync } from 'node:fs'
import { bundleProgram, step } from './lib/build.mjs'
import { joinPackages } from './lib/one-package.mjs'
import { at, tsc } from './lib/project.mjs'
import { main } from './lib/run.mjs'

// `npm run build` and `npm test` set CARILLON_SETUP, because they run their own build after installing.
if (process.env.CARILLON_SETUP === undefined)
  await main(async () => {
    const projects = readdirSync(at('packages')).map(name => at('packages', name))
    await step(
      'The TypeScript sources do not compile.',
      [
        tsc,
        '-b',
        // CI has already checked the types, and checking would double the build time.
        '--noCheck',
        ...projects,
      ],
      true,
    )
    await step('The dashboard does not build.', [at('packages/web/scripts/build-page.mjs')], true)
    if (!existsSync(at('packages/sockets/build')))
      await step(
        'The native addon does not build.',
        [at('packages/sockets/scripts/build-native.mjs'), '--install'],
        true,
      )
    await bundleProgram(true)
    await joinPackages()
  })
