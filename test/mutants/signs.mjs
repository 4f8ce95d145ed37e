/** @type {import('./mutant.mjs').MutantSet} */
export const signs = {
  name: 'signs',
  tests: ['kubernetes/src/forwarding/', 'rules/kubernetes'],
  mutants: [],
}
