import type { NodeMetadata } from '@carillon/model'
import {
  decodeRevision,
  type EncodedRevision,
  gapsOf,
  hasFallen,
  haveSameInformers,
  isNewer,
} from '../../source/list-revision.ts'
import type { Peers } from '../inputs/peers.ts'
import type { PublishedRevision } from './informer-lag.ts'

/**
 * Whether this node must publish the revision of its list, although its election config is unchanged. Each status write raises the
 * revision, so it is due only if it decides which list is newer.
 *
 * @param newest the newest list, whose nodes may have failed
 */
export function isRevisionDue(
  list: EncodedRevision | undefined,
  own: NodeMetadata,
  peers: Peers,
  newest: PublishedRevision | undefined,
): boolean {
  if (list?.revision === own.revision && list?.informers === own.informers) return false
  const current = decodeRevision(list)
  const published = decodeRevision(own)
  if (!current || !published) return false
  if (hasFallen(published, current)) return true
  if (current.informers?.length !== published.informers?.length) return true

  const members = Array.from(peers.metadataByNode().values(), peer => ({
    knows: peer.knows,
    list: decodeRevision(peer),
  }))
  const differing = members.filter(({ knows }) => knows !== own.knows).flatMap(peer => peer.list ?? [])

  // One member with other informers can make all nodes compare the highest resource versions.
  const isByInformer = members.every(peer => peer.list && haveSameInformers(peer.list, published))
  const isOutranked = differing.some(({ revision }) => isNewer(revision, published.revision))
  if (!isByInformer && isOutranked && current.revision !== published.revision) return true

  // Only progress in an informer that is behind counts, so a stalled watch causes no gossip.
  if (newest && newest.knows !== own.knows) differing.push(newest)
  const gaps = differing.flatMap(other => gapsOf(published, other))
  return gaps.some(({ index, version }) => current.informers?.[index]?.version !== version)
}
