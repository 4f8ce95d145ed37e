import { TaskClaimTable } from './task-claim-table.ts'
import { concatTaskClaims, encodeTaskClaims, type TaskClaims } from './task-claims.ts'

/** The two places in which a member publishes claims. */
interface TaskClaimParts {
  readonly inMeta: TaskClaims
  /** In wire format. */
  readonly inDocument: Uint8Array
}

/**
 * All claims of a member. A claim in the metadata overrides one in the document, which may be stale.
 *
 * @param before the previous result, which is returned again if no claim has changed
 * @param others tables that may have the same keys; see `TaskClaimTable`
 */
export function mergeTaskClaims(
  { inMeta, inDocument }: TaskClaimParts,
  before?: TaskClaimParts & { readonly all: TaskClaimTable },
  others: Iterable<TaskClaimTable> = [],
): TaskClaimTable {
  if (before?.inMeta === inMeta && before.inDocument === inDocument) return before.all
  const bytes = concatTaskClaims(inDocument, encodeTaskClaims(inMeta))
  return before?.all.isEncodedAs(bytes) ? before.all : new TaskClaimTable(bytes, others)
}
