import { gapsOf, type InformerGap, isBehind, type ListRevision } from '../../source/list-revision.ts'
import { skewMs } from '../timeouts.ts'

/** The revision of a node's address list, and the hash of its election config. */
export interface PublishedRevision extends ListRevision {
  readonly knows: string
}

/** A version of an informer that a list lacks, and the time at which another list first had it. */
interface MissedVersion {
  readonly index: number
  readonly version: bigint
  readonly since: number
}

interface Candidate<List> {
  readonly list: List
  /** Whether the list is behind another list in one informer, and ahead of it in none. */
  readonly isSuperseded: boolean
  /** For how long the list has lacked a change, up to `skewMs`. -1 if it lacks none. */
  readonly lagMs: number
  /** The lowest version among the informers that lack a change. */
  readonly completeUpTo: bigint
}

/**
 * Selects the newest of the lists that come from several informers.
 *
 * Two lists can each be ahead in one informer: a node whose Pod watch has stalled may still be the first to learn of a new IP. Its
 * peers catch up within `skewMs`, and the stalled node does not, so the list with the shorter lag is newer. Each node measures lags
 * with its own clock. All lags from `skewMs` on are therefore equal, and the published versions decide, on which all nodes agree.
 */
export class InformerLag {
  /** By node, oldest first. */
  #missed: ReadonlyMap<string, readonly MissedVersion[]> = new Map()

  /**
   * @param lists by node
   * @param tolerated the lists whose difference `ConfigSkew` still hides. They are never the newest, but their lags already run.
   */
  newest<List extends PublishedRevision>(
    lists: ReadonlyMap<string, List>,
    tolerated: ReadonlyMap<string, PublishedRevision>,
    now: number,
  ): List | undefined {
    const eligible = [...lists.values()]
    const all = [...eligible, ...tolerated.values()]
    // The usual case, which needs no comparison of each list with each other.
    if (all.every(({ knows }) => knows === all[0]?.knows)) {
      this.clear()
      return eligible[0]
    }

    const missedByNode = new Map<string, readonly MissedVersion[]>()
    const candidates: Candidate<List>[] = []

    for (const [node, revision] of [...lists, ...tolerated]) {
      // Nodes with equal lists do not publish their progress, so a gap between them is no lag.
      const gaps = all
        .filter(({ knows }) => knows !== revision.knows)
        .flatMap(other => gapsOf(revision, other))
      const missed = stillMissed(this.#missed.get(node) ?? [], gaps, now)
      missedByNode.set(node, missed)

      const list = lists.get(node)
      if (!list) continue

      const [oldest] = missed
      const [completeUpTo = 0n] = gaps.map(({ version }) => version).sort((a, b) => Number(a - b))
      candidates.push({
        list,
        isSuperseded: eligible.some(other => isBehind(list, other) && !isBehind(other, list)),
        lagMs: oldest ? Math.min(now - oldest.since, skewMs) : -1,
        completeUpTo,
      })
    }

    this.#missed = missedByNode
    return candidates.sort(newestFirst)[0]?.list
  }

  /** The times after `now` at which a lag reaches `skewMs`, which may change the result of `newest`. */
  deadlines(now: number): readonly number[] {
    const oldest = [...this.#missed.values()].flatMap(missed => missed[0] ?? [])
    return oldest.map(({ since }) => since + skewMs).filter(time => time > now)
  }

  /** Forgets all lags. */
  clear(): void {
    this.#missed = new Map()
  }
}

function newestFirst(a: Candidate<PublishedRevision>, b: Candidate<PublishedRevision>): number {
  if (a.isSuperseded !== b.isSuperseded) return Number(a.isSuperseded) - Number(b.isSuperseded)
  if (a.lagMs !== b.lagMs) return a.lagMs - b.lagMs
  if (a.completeUpTo !== b.completeUpTo) return Number(b.completeUpTo - a.completeUpTo)
  if (a.list.knows === b.list.knows) return 0
  return a.list.knows < b.list.knows ? -1 : 1
}

/** Removes the versions that a list has reached, and adds those of its current gaps. */
function stillMissed(
  before: readonly MissedVersion[],
  gaps: readonly InformerGap[],
  now: number,
): readonly MissedVersion[] {
  const missed = before.filter(({ index, version }) =>
    gaps.some(gap => gap.index === index && gap.version < version),
  )
  for (const { index, newerVersion } of gaps) {
    const isKnown = missed.some(known => known.index === index && known.version >= newerVersion)
    if (!isKnown) missed.push({ index, version: newerVersion, since: now })
  }

  // The last overdue version of an informer stands for the earlier ones, so a stalled watch takes bounded memory.
  const isOverdue = ({ since }: MissedVersion): boolean => now >= since + skewMs
  const lastOverdue = new Map(missed.filter(isOverdue).map(entry => [entry.index, entry]))
  return missed.filter(entry => !isOverdue(entry) || entry === lastOverdue.get(entry.index))
}
