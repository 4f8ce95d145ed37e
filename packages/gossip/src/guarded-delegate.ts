import type { Logger } from '@carillon/runtime'
import type { Delegate } from './delegate.ts'
import { toPayload } from './payload.ts'
import { NO_BYTES, streamLimits } from './wire/index.ts'

/** Room for the member table, which shares the limit of an encrypted stream with the state. */
const tableBytes = 1024 * 1024

/** Logs the failures of a delegate's state hooks. The push/pull continues without the state, so that members still join. */
export function guardDelegate(delegate: Delegate, log: Logger): Delegate {
  const limit = streamLimits.userBytes
  let lastWarning: string | undefined

  function warningFor(bytes: number): string | undefined {
    if (bytes > limit) return 'the state of delegate.localState is too large, and is not sent'
    if (bytes > limit - tableBytes)
      return 'the state of delegate.localState is almost too large: joins may fail'
    return undefined
  }

  function localState(join: boolean): Uint8Array {
    try {
      const state = toPayload('the result of delegate.localState', delegate.localState?.(join) ?? NO_BYTES)
      const warning = warningFor(state.length)
      if (warning && warning !== lastWarning) log.warn({ bytes: state.length, limit }, warning)
      lastWarning = warning
      return state.length > limit ? NO_BYTES : state
    } catch (error) {
      log.error({ err: error }, 'delegate.localState failed, so no state is sent')
      return NO_BYTES
    }
  }

  return {
    ...(delegate.localState && { localState }),
    userMessage: payload => delegate.userMessage?.(payload),
    mergeRemoteState(state: Uint8Array, join: boolean): void {
      try {
        delegate.mergeRemoteState?.(state, join)
      } catch (error) {
        log.error({ err: error }, 'a gossip event listener threw an error')
      }
    },
  }
}
