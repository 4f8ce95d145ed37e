import { stopSignal } from '../shutdown/stop.ts'
import type { Printer } from '../terminal.ts'

/** Options of a demonstration. */
export interface DemoOptions {
  readonly keep: boolean
  readonly json: boolean
}

/** A demonstration with a report. */
export interface Demo<Report> {
  /** Runs the demo, and prints its progress. */
  run(print: (text: string) => void): Promise<Report>
  /** What did not go as expected, one sentence each. */
  problems(report: Report): readonly string[]
  /** The result of a successful run, and the next command to try. */
  summary(report: Report): string
}

/** A failure that a demonstration injects. */
export interface Fault {
  readonly title: string
  readonly inject: () => Promise<void> | void
  readonly repair: () => Promise<void> | void
}

/** Runs a demonstration until it ends or Ctrl-C is pressed. Returns the exit code. */
export async function runDemo<Report>(
  demo: Demo<Report>,
  { keep, json }: DemoOptions,
  terminal: Printer,
): Promise<number> {
  const print = (text: string): void => {
    if (!json) terminal.print(text.split('\n'))
  }
  const interrupted = stopSignal().then(() => 'interrupted' as const)
  const running = demo.run(print)
  const ended = await Promise.race([running, interrupted])
  if (ended === 'interrupted') {
    running.catch(() => {})
    print('\ninterrupted: removing the lab')
    return 130
  }
  if (json) terminal.json(ended)
  const problems = demo.problems(ended)
  for (const problem of problems) terminal.warn(`carillon: the demo failed: ${problem}`)
  if (problems.length === 0) print(`\n${demo.summary(ended)}`)
  if (keep) {
    print(`\nThe lab stays until Ctrl-C. Look inside with: nsenter -a -t ${process.ppid} ip netns`)
    await interrupted
  }
  return problems.length === 0 ? 0 : 1
}
