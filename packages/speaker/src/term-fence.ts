import type { ReportRefusals } from '@carillon/host/unstable'
import type { AnnouncerContext } from '@carillon/model'
import { CarillonError, type TermLease } from '@carillon/runtime'
import { type Fence, shareDeadlines } from '@carillon/runtime/unstable'

/** A term that has a lease. */
export interface LeasedTerm {
  readonly signal: AbortSignal
  readonly lease: TermLease
  /** Called if the kernel has confirmed no renewal until the last deadline. The holder must stop serving: its fence may be gone. */
  readonly onUnfenced: (cause: Error) => void
}

/** The fence of one term. Dispose of it once its addresses are off this host. */
export interface TermFence extends AsyncDisposable {
  /** Stops the traffic for good. Resolves once the kernel and the network thread have confirmed that. */
  close(): Promise<void>
}

/** Each voter's response is a renewal, but most move the deadline by less than this. */
const minChangeMs = 3

/**
 * Makes the kernel and the network thread follow the deadline of a term. The abort of the term closes the fence synchronously,
 * and so before the lease can be released. Rejects with `CANNOT_FENCE` if the kernel refuses the first deadline.
 */
export async function fenceTerm(
  { signal, lease, onUnfenced }: LeasedTerm,
  addresses: readonly string[],
  open: () => Fence,
  context: AnnouncerContext,
  report: ReportRefusals,
): Promise<TermFence> {
  const { clock, log } = context
  const [address] = addresses
  const thread = shareDeadlines(context, addresses)
  let fence: Fence | undefined
  let lastEnd = 0
  /** The last deadline that the kernel has confirmed, by the monotonic clock. */
  let confirmedUntil = 0
  /** Set while renewals fail. */
  let cancelUnfenced: (() => void) | undefined
  let isClosed = false

  async function apply(): Promise<void> {
    // In this order, a pause between the two clock readings only makes the deadline earlier.
    const now = clock.date().getTime()
    const timeoutMs = signal.aborted || isClosed ? 0 : lease.remainingMs()
    const deadline = { timeoutMs, notAfter: now + timeoutMs }
    if (timeoutMs > 0 && Math.abs(deadline.notAfter - lastEnd) < minChangeMs) return
    lastEnd = deadline.notAfter
    const end = clock.now() + timeoutMs
    fence ??= open()
    await Promise.all([fence.set(deadline), thread.set(deadline)])
    confirmedUntil = end
    cancelUnfenced?.()
    cancelUnfenced = undefined
    report([])
  }

  const renew = (): void =>
    void apply().catch((error: Error) => {
      if (cancelUnfenced || isClosed) return
      cancelUnfenced = clock.after(Math.max(0, confirmedUntil - clock.now()), () => onUnfenced(error))
      log.error({ err: error, address }, 'cannot renew the lease of the address in the kernel')
      report([{ feature: 'the leased VIP', cause: error.message, addresses }])
    })
  const unwatch = lease.watch(renew)
  signal.addEventListener('abort', renew)

  function unfollow(): void {
    unwatch()
    signal.removeEventListener('abort', renew)
    isClosed = true
    cancelUnfenced?.()
  }

  function close(): Promise<void> {
    unfollow()
    return apply()
  }

  async function remove(): Promise<void> {
    unfollow()
    thread.close()
    // A fence that cannot be removed expires.
    await fence?.remove().catch(() => {})
  }

  await apply().catch(async (cause: Error) => {
    await remove()
    const message = `cannot enforce the lease of ${address}, which needs Linux 5.4 with nftables: ${cause.message}`
    throw new CarillonError('CANNOT_FENCE', message, { address }, { cause })
  })
  return { close, [Symbol.asyncDispose]: remove }
}
