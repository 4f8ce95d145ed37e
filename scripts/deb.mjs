// npm run deb [-- x64|arm64]: builds carillon_VERSION_ARCH.deb in the repository root, for hosts without
// Kubernetes. The package bundles Carillon, its dependencies and Node. The architecture defaults to this
// machine's. Requires dpkg-deb. See docs/hosts/install.md.
import './lib/node-version.mjs'
import { build } from './lib/build.mjs'
import { debianPackage } from './lib/debian-package.mjs'
import { main } from './lib/run.mjs'
import { setUp } from './lib/setup.mjs'

await main(async () => {
  await setUp(['deb'])
  await build()
  const file = await debianPackage({ arch: process.argv[2] })
  console.log(`\nOn each host: sudo apt install ./${file}`)
})
