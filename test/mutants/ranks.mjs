/** @type {import('./mutant.mjs').MutantSet} */
export const ranks = {
  name: 'ranks',
  tests: ['rules/rank'],
  mutants: [],
}
