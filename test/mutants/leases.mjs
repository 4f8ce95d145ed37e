/** @type {import('./mutant.mjs').MutantSet} */
export const leases = {
  name: 'leases',
  tests: ['rules/lease'],
  mutants: [],
}
