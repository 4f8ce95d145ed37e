import { ambiguousPartition } from './exceptions/ambiguous-partition.ts'
import { blockedBgpThread } from './exceptions/blocked-bgp-thread.ts'
import { blockedThread } from './exceptions/blocked-thread.ts'
import type { Case } from './exceptions/case.ts'
import { hiddenOwner } from './exceptions/hidden-owner.ts'
import { lastMember } from './exceptions/last-member.ts'
import { lastWriterDown } from './exceptions/last-writer-down.ts'
import { linkWithoutGossip } from './exceptions/link-without-gossip.ts'
import { lostProbes } from './exceptions/lost-probes.ts'
import { oldSession } from './exceptions/old-session.ts'
import { quietSegment } from './exceptions/quiet-segment.ts'
import type { RouteCase } from './exceptions/route-case.ts'
import { slowAnnouncer } from './exceptions/slow-announcer.ts'
import { successorWithoutSession } from './exceptions/successor-without-session.ts'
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
  ...successorWithoutSession,
  // The assumptions of the guarantees.
  ...blockedThread,
  ...linkWithoutGossip,
]

export const routeCases: readonly RouteCase[] = [...oldSession, ...slowAnnouncer, ...blockedBgpThread]

export const exceptionNames: readonly string[] = [
  ...new Set([...cases, ...routeCases].map(({ name }) => name)),
]
