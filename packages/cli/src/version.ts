import { existsSync, readFileSync } from 'node:fs'

const manifest = JSON.parse(readFileSync(new URL('../package.json', import.meta.url), 'utf8')) as {
  readonly version: string
  /** Only the artifacts of a published release have this field. */
  readonly imageRepository?: string
}

/** The container image of this version. */
export const defaultImage: string = `${manifest.imageRepository ?? 'carillon'}:${manifest.version}`

/** Written by scripts/bundle.mjs. It is empty after a build outside a git checkout. */
const commitFile = new URL('../dist/commit', import.meta.url)
const commit = existsSync(commitFile) ? readFileSync(commitFile, 'utf8') : ''

/** The version with the commit as its build metadata, such as `1.2.3+1a2b3c4`. */
export const version: string = commit ? `${manifest.version}+${commit}` : manifest.version
