import { spawnSync } from 'node:child_process'
import { fileURLToPath } from 'node:url'

const script = fileURLToPath(new URL('../../../scripts/simulate.mjs', import.meta.url))

/** Runs `npm run simulate`. */
export const simulate = (...args: string[]) =>
  spawnSync(process.execPath, [script, ...args], { encoding: 'utf8' })
