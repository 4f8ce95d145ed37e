// npm run fuzz -- [--seconds N] [--seed N] [--keep] [parser...]: fuzzes every parser with mutated inputs, for
// 60 s by default. Failing inputs are saved to test/memory/fuzz/corpus. --keep also saves inputs that produce a new
// result.
import './lib/node-version.mjs'
import { parseArgs } from 'node:util'
import { build } from './lib/build.mjs'
import { at } from './lib/project.mjs'
import { main, run, Stop } from './lib/run.mjs'
import { setUp } from './lib/setup.mjs'

await main(async () => {
  const { values, positionals } = parseOptions({
    seconds: { type: 'string', default: '60' },
    seed: { type: 'string', default: String(Date.now() % 1_000_000) },
    keep: { type: 'boolean', default: false },
  })
  for (const option of /** @type {const} */ (['seconds', 'seed']))
    if (!(Number(values[option]) >= 0))
      throw new Stop(`--${option} ${values[option]}: expected a non-negative number.`, 2)
  await setUp()
  await build()
  const { code } = await run(process.execPath, [
    '--import',
    at('test/support/lab/typescript.mjs'),
    at('test/memory/fuzz/fuzz.ts'),
    values.seconds,
    values.seed,
    values.keep ? 'keep' : '',
    ...positionals,
  ])
  return code
})

/**
 * @template {import('node:util').ParseArgsConfig['options']} T
 * @param {T} options
 */
function parseOptions(options) {
  try {
    return parseArgs({ options, allowPositionals: true })
  } catch (error) {
    throw new Stop(/** @type {Error} */ (error).message, 2)
  }
}
