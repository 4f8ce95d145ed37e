import { ambiguousPartition } from './exceptions/ambiguous-partition.ts'
import { blockedThread } from './exceptions/blocked-thread.ts'
import type { Case } from './exceptions/case.ts'
import { hiddenOwner } from './exceptions/hidden-owner.ts'
import { lastMember } from './exceptions/last-member.ts'
import { lastWriterDown } from './exceptions/last-writer-down.ts'
import { linkWithoutGossip } from './exceptions/link-without-gossip.ts'
import { lostProbes } from './exceptions/lost-probes.ts'
import { quietSegment } from './exceptions/quiet-segment.ts'
import { unnoticedOutage } from './exceptions/unnoticed-outage.ts'

/** A violation counts for the first case that excuses it. */
export const cases: readonly Case[] = [
  ...quietSegment,
  ...unnoticedOutage,
  ...ambiguousPartition,
  ...hiddenOwner,
  ...lostProbes,
  ...lastWriterDown,
  ...lastMember,
  // The assumptions of the guarantees.
  ...blockedThread,
  ...linkWithoutGossip,
]

export const exceptionNames: readonly string[] = [...new Set(cases.map(({ name }) => name))]
