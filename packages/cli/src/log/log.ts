import { writeSync } from 'node:fs'
import type { Logger } from '@carillon/runtime'
import { isJournal } from './journal.ts'
import { journalFormat } from './journal-format.ts'
import { LogOutput } from './log-output.ts'
import { prettyFormat } from './pretty-format.ts'
import { serializeError } from './serialize-error.ts'
import { textLog } from './text-log.ts'

export const logLevels = ['trace', 'debug', 'info', 'warn', 'error', 'silent'] as const
export type LogLevel = (typeof logLevels)[number]

export type LogFormat = 'json' | 'pretty' | 'journal'

/** Retry interval for lines that could not be written, in milliseconds. */
const retryMs = 100
/** How long to wait for a blocked reader at exit, in milliseconds. */
const exitTimeoutMs = 200

/**
 * The root logger, on standard error: JSON lines, or readable text, which is the default at a terminal and for the
 * journal of systemd.
 */
export async function makeLogger(level: LogLevel, wanted?: LogFormat): Promise<Logger> {
  const { pino } = await import('pino')
  const options = {
    level,
    base: null,
    timestamp: pino.stdTimeFunctions.isoTime,
    serializers: { err: serializeError(pino.stdSerializers.err) },
    formatters: { level: (label: string) => ({ level: label }) },
  }
  // Accessing process.stderr makes a pipe or socket non-blocking, so a blocked reader causes an error, and
  // does not block this process.
  const { stderr } = process
  const format = wanted ?? (stderr.isTTY ? 'pretty' : isJournal() ? 'journal' : 'json')
  const output = new LogOutput({
    write: bytes => writeSync(2, bytes),
    later: run => setTimeout(run, retryMs).unref(),
    lost: lines => logger.warn({ lines }, 'log lines were dropped because they could not be written'),
  })
  process.once('exit', () => output.finish(untilTimeout(exitTimeoutMs)))
  const logger: Logger = pino(options, format === 'json' ? output : await textOutput(format, output))
  return logger
}

/** Writes readable text and rate-limits repeated messages. */
async function textOutput(
  format: 'pretty' | 'journal',
  output: LogOutput,
): Promise<{ write(line: string): void }> {
  const text = format === 'journal' ? journalFormat : await prettyFormat(process.stderr.isTTY === true)
  return textLog({
    write: line => output.write(text(line)),
    later: (run, ms) => void setTimeout(run, ms).unref(),
  })
}

/** Returns a function that sleeps for 5 ms and returns true, until `ms` have passed. */
function untilTimeout(ms: number): () => boolean {
  const until = performance.now() + ms
  const sleeper = new Int32Array(new SharedArrayBuffer(4))
  return () => {
    Atomics.wait(sleeper, 0, 0, 5)
    return performance.now() < until
  }
}
