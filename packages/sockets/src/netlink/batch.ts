import type { CarillonError } from '@carillon/runtime'
import type { ErrorContext } from '../failure.ts'
import type { Native } from '../native.ts'
import { errorIn } from './error.ts'
import { exchange } from './exchange.ts'
import { kinds } from './message.ts'

/** Requests per datagram, small enough not to block the event loop for long. */
export const batchSize = 64

interface Change {
  readonly add: boolean
  readonly address: string
}

/** Sends one rtnetlink request per change, and resolves to their errors, in order. The first 64 are applied synchronously. */
export async function changeInBatches<T extends Change>(
  native: Native,
  context: ErrorContext,
  changes: readonly T[],
  requestOf: (change: T, sequence: number) => Uint8Array,
): Promise<readonly (CarillonError | undefined)[]> {
  const errors: (CarillonError | undefined)[] = changes.map(() => undefined)
  for (let first = 0; first < changes.length; first += batchSize) {
    const requests = changes
      .slice(first, first + batchSize)
      .map((change, i) => requestOf(change, first + i + 1))
    let missing = requests.length
    await exchange(native, { protocol: 0, request: Buffer.concat(requests), context }, message => {
      if (message.kind !== kinds.error) return false
      const change = changes[message.sequence - 1]
      if (change)
        errors[message.sequence - 1] = errorIn(
          message,
          `${change.add ? 'add' : 'remove'} ${change.address}`,
          context,
        )
      missing--
      return missing === 0
    })
  }
  return errors
}
