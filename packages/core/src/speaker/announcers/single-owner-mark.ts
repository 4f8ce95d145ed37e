import type { AnnouncerFactory } from '@carillon/model'

/** A registered symbol, because the factory may come from another copy of this package. */
const mark = Symbol.for('carillon.claimsForOneOwner')

/** Marks a factory of `defineAnnouncer` whose addresses have one owner. */
export const markSingleOwner = <Factory extends AnnouncerFactory>(create: Factory): Factory =>
  Object.assign(create, { [mark]: true })

/** Whether a factory comes from `defineAnnouncer`, with `speakers: 'one'`. */
export const claimsForOneOwner = (create: AnnouncerFactory): boolean => mark in create
