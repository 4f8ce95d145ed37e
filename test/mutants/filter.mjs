const replyFilter = 'packages/sockets/src/reply-filter.ts'

/** @type {import('./mutant.mjs').MutantSet} */
export const filter = {
  name: 'filter',
  tests: ['lab/sockets/reply-filter'],
  needsRoot: true,
  mutants: [
    {
      id: 'F1',
      bug: "the filter drops the kernel's ARP requests instead of its replies",
      file: replyFilter,
      from: 'Uint8Array.of(0, 2)',
      to: 'Uint8Array.of(0, 1)',
    },
  ],
}
