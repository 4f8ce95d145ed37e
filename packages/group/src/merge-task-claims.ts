import { ClaimTable } from './task-claim-table.ts'
import { concatClaims, encodeClaims, type TaskClaims } from './task-claims.ts'

/** The two places in which a member publishes claims. */
interface ClaimParts {
  readonly inMeta: TaskClaims
  /** In wire format. */
  readonly inDocument: Uint8Array
}

/**
 * All claims of a member. A claim in the metadata overrides one in the document, which may be stale.
 *
 * @param before the previous result, which is returned again if no claim has changed
 * @param others tables that may have the same keys; see `ClaimTable`
 */
export function mergeClaims(
  { inMeta, inDocument }: ClaimParts,
  before?: ClaimParts & { readonly all: ClaimTable },
  others: Iterable<ClaimTable> = [],
): ClaimTable {
  if (before?.inMeta === inMeta && before.inDocument === inDocument) return before.all
  const bytes = concatClaims(inDocument, encodeClaims(inMeta))
  return before?.all.isEncodedAs(bytes) ? before.all : new ClaimTable(bytes, others)
}
