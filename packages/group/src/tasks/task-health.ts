import type { Clock, Logger } from '@carillon/runtime'
import { within } from '@carillon/runtime/unstable'
import type { LeadOptions } from '../elections/election-options.ts'

interface TaskHealthContext {
  readonly task: string
  readonly clock: Clock
  readonly log: Logger
  readonly changed: (isHealthy: boolean) => void
}

const defaultIntervalMs = 1000
/** Consecutive results that change the state, and the intervals that one check may take. */
const threshold = 2

/** Runs the `healthCheck` of a task until the returned function is called. The first result applies at once. */
export function watchTaskHealth(
  check: NonNullable<LeadOptions['healthCheck']>,
  givenIntervalMs: number | undefined,
  { task, clock, log, changed }: TaskHealthContext,
): () => void {
  const intervalMs = givenIntervalMs ?? defaultIntervalMs
  let isHealthy: boolean | undefined
  let contradictions = 0
  let isStopped = false
  let cancel = (): void => {}

  async function probe(): Promise<unknown> {
    const timeout = new AbortController()
    let failure: unknown = new Error(`no result within ${threshold * intervalMs} ms`)
    const result = (async () => {
      try {
        failure = (await check(timeout.signal)) === false ? new Error('the check returned false') : undefined
      } catch (error) {
        failure = error ?? new Error('the check failed')
      }
    })()
    await within(clock, threshold * intervalMs, result)
    const outcome = failure
    // Also after a result, so that a check which ignores a response's body leaves no request open.
    timeout.abort()
    return outcome
  }

  async function repeat(): Promise<void> {
    const startedAt = clock.now()
    const failure = await probe()
    if (isStopped) return
    const passes = failure === undefined
    contradictions = passes === isHealthy ? 0 : contradictions + 1
    if (isHealthy === undefined || contradictions >= threshold) {
      isHealthy = passes
      contradictions = 0
      if (!passes)
        log.warn({ task, err: failure }, `the health check of ${task} fails; this member does not lead it`)
      changed(passes)
    }
    cancel = clock.after(Math.max(0, startedAt + intervalMs - clock.now()), () => void repeat())
  }

  void repeat()
  return () => {
    isStopped = true
    cancel()
  }
}
