// Packs each individual package, and installs the tarballs into an empty project. Skips both if no package has changed.
import { packAndInstall } from '../../../../scripts/lib/pack.mjs'

export default async function setup() {
  await packAndInstall()
}
