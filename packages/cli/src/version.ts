import { existsSync, readFileSync } from 'node:fs'

/** The version of this package, which is also the default image tag. */
export const packageVersion: string = (
  JSON.parse(readFileSync(new URL('../package.json', import.meta.url), 'utf8')) as { version: string }
).version

/** Written by scripts/bundle.mjs. It is empty after a build outside a git checkout. */
const commitFile = new URL('../dist/commit', import.meta.url)
const commit = existsSync(commitFile) ? readFileSync(commitFile, 'utf8') : ''

/** The version with the commit as its build metadata, such as `1.2.3+1a2b3c4`. */
export const version: string = commit ? `${packageVersion}+${commit}` : packageVersion
