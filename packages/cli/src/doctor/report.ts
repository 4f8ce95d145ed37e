import { type Paint, type Printer, paint, table } from '../terminal.ts'
import type { Finding, Result } from './finding.ts'

const colours: Readonly<Record<Result, Paint>> = {
  ok: 'green',
  warning: 'yellow',
  error: 'red',
  skipped: 'dim',
}

const isProblem = ({ result }: Finding): boolean => result === 'error' || result === 'warning'

/** Problems, the state of the speaker, and peers that could not be probed. */
const isNotable = (finding: Finding): boolean =>
  isProblem(finding) ||
  finding.check === 'speaker' ||
  (finding.check === 'gossip' && finding.message.startsWith('unknown:'))

function summary(findings: readonly Finding[]): string {
  const count = (wanted: Result): number => findings.filter(({ result }) => result === wanted).length
  const counted = (n: number, noun: string): string => `${n} ${noun}${n === 1 ? '' : 's'}`
  const problems = (['error', 'warning'] as const).flatMap(result =>
    count(result) > 0 ? counted(count(result), result) : [],
  )
  return `Found ${problems.join(' and ') || 'no problems'}; ${counted(count('ok'), 'check')} passed, ${count('skipped')} skipped.`
}

/** Prints the notable findings, or `all`, then the advice and a summary. */
export function printReport(findings: readonly Finding[], all: boolean, terminal: Printer): void {
  const shown = all ? findings : findings.filter(isNotable)
  const rows = shown.map(({ check, subject, result, message }) => [
    paint(terminal, colours[result], result),
    check,
    subject || '-',
    message,
  ])
  terminal.print(table(['RESULT', 'CHECK', 'SUBJECT', 'MESSAGE'], rows))
  const todo = shown.filter(finding => finding.advice !== null && isProblem(finding))
  if (todo.length > 0) terminal.print(['', 'What to do:'])
  for (const { check, subject, result, advice } of todo)
    terminal.print(
      `${paint(terminal, colours[result], result)} ${check}${subject === '' ? '' : ` ${subject}`}: ${advice}`,
    )
  // A hint concerns a failure that no check can see, so it is printed although its check is not.
  const hints = new Set(findings.flatMap(({ result, advice }) => (result === 'ok' && advice ? [advice] : [])))
  if (hints.size > 0) terminal.print(['', 'If traffic still does not arrive:', ...hints])
  terminal.print(['', `${summary(findings)}${all ? '' : ' Add --all to list every check.'}`])
}
