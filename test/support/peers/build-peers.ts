import { missing } from '../../support/missing.ts'
import { memberlistPeer, memberlistSource } from './memberlist-peer.ts'

/** Builds the Go peer before any test waits for it: with an empty cache that takes a minute or more. */
export async function setup(): Promise<void> {
  if (missing('go') === undefined && missing(memberlistSource) === undefined) await memberlistPeer()
}
