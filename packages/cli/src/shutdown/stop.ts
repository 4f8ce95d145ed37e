import { markAsStopping } from './signals.ts'

/** Shutdown timeout in milliseconds, after which the process exits. */
const stopMs = 1800

/** Stops `carillon run` for a restart. SIGUSR1 and SIGUSR2 are taken, because administrators send them out of habit. */
export const restartSignal = 'SIGQUIT'

/** Resolves with SIGTERM, SIGINT, or one of the `further` signals. */
export function stopSignal(...further: readonly NodeJS.Signals[]): Promise<NodeJS.Signals> {
  return new Promise(resolve => {
    const stop = (signal: NodeJS.Signals): void => {
      markAsStopping()
      resolve(signal)
    }
    for (const signal of ['SIGTERM', 'SIGINT', ...further] as const) process.once(signal, () => stop(signal))
  })
}

/**
 * Runs the shutdown. Forces an exit if it takes too long, or if open connections keep the process alive.
 *
 * @param extraMs additional time for steps that have their own timeout
 */
export async function stopInTime(stop: () => Promise<unknown>, extraMs = 0): Promise<void> {
  const timeout = setTimeout(() => process.exit(), stopMs + extraMs)
  await stop()
  timeout.unref()
}
