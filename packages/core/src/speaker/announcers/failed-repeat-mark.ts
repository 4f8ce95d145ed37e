import type { AnnouncementStatus } from '@carillon/model'

/** A registered symbol, because the status may come from another copy of this package. Its name must not change. */
const mark = Symbol.for('carillon.failedRepeat')

/** Marks a status for `isFailedRepeat`. The mark is not enumerable, so a copy of the status lacks it. */
export function markFailedRepeat(status: AnnouncementStatus): void {
  Object.defineProperty(status, mark, { value: true })
}

/**
 * Whether a `failed` status reports only a periodic repeat of a successful claim. The provider still routes
 * such an address to this node, so the failure causes no failover. The mark is no part of the stable status.
 */
export const isFailedRepeat = (status: AnnouncementStatus): boolean => mark in status
