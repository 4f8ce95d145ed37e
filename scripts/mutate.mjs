// npm run mutate                      plants each bug of test/mutants in a copy of the repository, and runs the tests of its set
// npm run mutate -- SET|ID...         only these sets or mutants, such as `handovers` or `H1`
//   --no-control                      skips the run without a mutant, which shows that the tests pass
// Exits with 1 if a mutant survives without a stated reason, or is caught despite one.
import './lib/node-version.mjs'
import { parseArgs } from 'node:util'
import { sets } from '../test/mutants/index.mjs'
import { build } from './lib/build.mjs'
import { main, Stop } from './lib/run.mjs'
import { Sandbox } from './lib/sandbox.mjs'
import { setUp } from './lib/setup.mjs'

/** @import { Mutant, MutantSet } from '../test/mutants/mutant.mjs' */

await main(async () => {
  const { values, positionals } = parseArgs({
    allowPositionals: true,
    options: { 'no-control': { type: 'boolean' } },
  })
  const selected = select(positionals)
  await setUp()
  await build({ capture: true })

  const sandbox = new Sandbox()
  process.on('exit', () => sandbox.remove())
  // A mutant whose text has gone must not show up only after an hour.
  for (const mutant of selected.flatMap(set => set.mutants)) sandbox.mutatedSource(mutant)

  let surprises = 0
  for (const set of selected) {
    // Without root a lab is skipped, so its mutants would seem to survive.
    if (set.needsRoot && process.getuid?.() !== 0) {
      console.log(`== ${set.name}: skipped, because its tests need root`)
      continue
    }
    const failure = values['no-control'] ? undefined : await sandbox.firstFailure(set.tests)
    if (failure) throw new Stop(`A test fails without a mutant: ${failure}`)
    surprises += await runSet(sandbox, set)
  }
  return surprises === 0 ? 0 : 1
})

/**
 * @param {readonly string[]} names of sets and mutants
 * @returns {readonly MutantSet[]}
 */
function select(names) {
  const known = sets.flatMap(({ name, mutants }) => [name, ...mutants.map(({ id }) => id)])
  const unknown = names.find(name => !known.includes(name))
  if (unknown) throw new Stop(`${unknown} is neither a set nor a mutant in test/mutants.`, 2)
  if (names.length === 0) return sets
  return sets
    .map(set => ({
      ...set,
      mutants: set.mutants.filter(({ id }) => names.includes(id) || names.includes(set.name)),
    }))
    .filter(({ mutants }) => mutants.length > 0)
}

/**
 * Returns the number of mutants whose result differs from their entry.
 * @param {Sandbox} sandbox
 * @param {MutantSet} set
 */
async function runSet(sandbox, { name, tests, mutants }) {
  let survivors = 0
  let surprises = 0
  for (const mutant of mutants) {
    const failure = await sandbox.withMutant(mutant, () => sandbox.firstFailure(tests))
    const hasSurvived = failure === undefined
    const isSurprise = hasSurvived !== (mutant.survives !== undefined)
    if (hasSurvived) survivors++
    if (isSurprise) surprises++
    const result = hasSurvived ? 'survives' : `is caught by ${failure}`
    console.log(`${mutant.id} (${mutant.bug}) ${result}${isSurprise ? ' (UNEXPECTED)' : ''}`)
  }
  console.log(
    `== ${name}: ${survivors} of ${mutants.length} mutants survive; ${surprises} unexpected results`,
  )
  return surprises
}
