// A parsed pool has `autoAssign: true` by default too. Hosts must know whether its author has written that.
import type { IPAddressPool } from './types.generated.ts'

/** A symbol survives a copy by spreading, but no hash or output includes it. */
const mark = Symbol('autoAssign is written out')

/** A copy of a pool whose manifest has the field `autoAssign`. */
export const withWrittenAutoAssign = (pool: IPAddressPool): IPAddressPool =>
  Object.assign({ [mark]: true }, pool)

/** The names of the pools whose manifests have `autoAssign: true` written out. */
export const automaticPoolsOf = (pools: readonly IPAddressPool[]): ReadonlySet<string> =>
  new Set(pools.flatMap(pool => (mark in pool && pool.spec.autoAssign ? pool.metadata.name : [])))
