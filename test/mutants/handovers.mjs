/** @type {import('./mutant.mjs').MutantSet} */
export const handovers = {
  name: 'handovers',
  tests: ['rules/handover'],
  mutants: [
    {
      id: 'H1',
      bug: 'any report ends a handover',
      file: 'packages/core/src/speaker/announcers/handovers.ts',
      from: "state === 'announced'",
      to: 'state !== undefined',
    },
  ],
}
