// The planted bugs of `npm run mutate`. test/README.md explains how to add one.
import { handovers } from './handovers.mjs'
import { leases } from './leases.mjs'
import { ranks } from './ranks.mjs'
import { signs } from './signs.mjs'

/** @import { MutantSet } from './mutant.mjs' */

/** @type {readonly MutantSet[]} */
export const sets = [handovers, ranks, signs, leases]
