import type { Case } from './case.ts'

/** A node has overwritten the owner's record, and cannot report that until it runs again. */
export const lastWriterDown: readonly Case[] = [
  {
    name: 'lastWriterDown',
    during: ['lastHook', 'lastEvent', 'lastClaim'],
    applies: ({ situation: { alive }, cluster, holders }) =>
      holders.some(node => alive.includes(node)) &&
      cluster.external.overwriters.some(name => !alive.includes(cluster.node(name))),
  },
]
