// Makes each deterministic test a function of CARILLON_SEED. Only the part `random` chooses a fresh seed.
import { env } from 'node:process'
import { seededRandom } from '@carillon/runtime/testing'
import fc from 'fast-check'
import { beforeEach } from 'vitest'

const seed = Number(env.CARILLON_SEED ?? 1)

const requireCases: fc.Plugin<unknown> = () => ({
  onAllRunsComplete: ({ failed, numRuns }) => {
    if (!failed && numRuns === 0) throw new Error('The property ran no case')
  },
})

// Vitest runs this file once per test file, but the files of a worker share fast-check.
if (fc.readConfigureGlobal().seed === undefined) {
  fc.configureGlobal({ seed })
  fc.installGlobalPlugin(requireCases)
}

// The default of every `random` option.
beforeEach(() => {
  Math.random = seededRandom(seed)
})
