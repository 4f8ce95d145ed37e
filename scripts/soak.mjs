// npm run soak -- [--seed N] [--minutes M] [--source files|kubernetes]: injects random faults into five nodes
// in network namespaces. By default, runs for an hour with each source.
import './lib/node-version.mjs'
import { parseArgs } from 'node:util'
import { build } from './lib/build.mjs'
import { main, Stop } from './lib/run.mjs'
import { setUp } from './lib/setup.mjs'
import { summed, vitest } from './lib/vitest.mjs'

await main(async () => {
  const values = parseOptions({
    seed: { type: 'string' },
    minutes: { type: 'string' },
    source: { type: 'string' },
  })
  /**
   * @param {string} option
   * @param {string} text
   * @param {number} minimum
   */
  const number = (option, text, minimum) => {
    const value = Number(text)
    if (text === '' || !Number.isFinite(value) || value < minimum)
      throw new Stop(`--${option} ${text}: expected a number of at least ${minimum}.`, 2)
    return value
  }
  const minutes = number('minutes', values.minutes ?? process.env.CARILLON_SOAK_MINUTES ?? '60', 0.1)
  process.env.CARILLON_SOAK_SECONDS = String(Math.round(minutes * 60))
  const seed = values.seed ?? process.env.CARILLON_SEED ?? String(Date.now() % 1_000_000)
  process.env.CARILLON_SEED = String(Math.floor(number('seed', seed, 0)))
  const { source = 'files,kubernetes' } = values
  if (!['files', 'kubernetes', 'files,kubernetes'].includes(source))
    throw new Stop(`--source ${source}: expected files or kubernetes. Omit the option to run both.`, 2)
  process.env.CARILLON_SOAK_SOURCE = source
  await setUp(['lab', 'soak'])
  await build()
  const { failed, skipped } = summed(await vitest(process.execPath, ['--project', 'soak']))
  for (const { name, reason } of skipped) console.error(`Not run: ${name}: ${reason}`)
  return failed.length + skipped.length > 0 ? 1 : 0
})

/**
 * @template {import('node:util').ParseArgsConfig['options']} T
 * @param {T} options
 */
function parseOptions(options) {
  try {
    return parseArgs({ options }).values
  } catch (error) {
    throw new Stop(/** @type {Error} */ (error).message, 2)
  }
}
