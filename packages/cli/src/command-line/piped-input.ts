import { once } from 'node:events'
import { CarillonError } from '@carillon/runtime'

/**
 * Waits for data on standard input, for a command that was given no path. Some CI systems keep standard input
 * open without ever writing to it. Rejects with `USAGE` if the input is empty or nothing arrives within `ms`.
 */
export async function waitForInput(usageMessage: string, ms = 20_000): Promise<void> {
  const { stdin } = process
  if (!stdin.destroyed && stdin.readableLength === 0)
    await once(stdin, 'readable', { signal: AbortSignal.timeout(ms) }).catch(() => {})
  if (stdin.readableLength > 0) return
  stdin.destroy()
  throw new CarillonError('USAGE', usageMessage)
}
