// The planted bugs of `npm run mutate`. test/README.md explains how to add one.
import { allocator } from './allocator.mjs'
import { filter } from './filter.mjs'
import { handovers } from './handovers.mjs'
import { leases } from './leases.mjs'
import { quorum } from './quorum.mjs'
import { ranks } from './ranks.mjs'
import { sessions } from './sessions.mjs'
import { signs } from './signs.mjs'

/** @import { MutantSet } from './mutant.mjs' */

/** @type {readonly MutantSet[]} */
export const sets = [handovers, ranks, signs, leases, quorum, allocator, sessions, filter]
