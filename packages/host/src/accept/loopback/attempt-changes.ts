import { CarillonError } from '@carillon/runtime'

/** One result for each change of the kernel's state. */
export type Errors = readonly (CarillonError | undefined)[]

/** Applies a batch of changes. Never rejects: a failure of the batch is the result of each change. */
export async function attemptChanges(
  changes: readonly unknown[],
  apply: () => Promise<Errors>,
): Promise<Errors> {
  if (changes.length === 0) return []
  try {
    return await apply()
  } catch (error) {
    const known =
      error instanceof CarillonError ? error : new CarillonError('HOST_REFUSES', String(error), {})
    return changes.map(() => known)
  }
}
