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
  isProblem(finding) || finding.check === 'speaker' || finding.isNotable === true

function summary(findings: readonly Finding[], absence: string | undefined): string {
  const count = (wanted: Result): number => findings.filter(({ result }) => result === wanted).length
  const counted = (n: number, noun: string): string => `${n} ${noun}${n === 1 ? '' : 's'}`
  const problems = (['error', 'warning'] as const).flatMap(result =>
    count(result) > 0 ? counted(count(result), result) : [],
  )
  const totals = `${counted(count('ok'), 'check')} passed, ${count('skipped')} skipped.`
  if (absence === undefined) return `Found ${problems.join(' and ') || 'no problems'}; ${totals}`
  const found = problems.length > 0 ? `Found ${problems.join(' and ')}; ` : ''
  return `${absence}, so its VIPs, health checks and hooks were not checked. ${found}${totals}`
}

/**
 * Prints the notable findings, or `all`, then the advice and a summary.
 *
 * @param absence why there is no status of a speaker, such as "No speaker runs"
 */
export function printReport(
  findings: readonly Finding[],
  all: boolean,
  terminal: Printer,
  absence?: string,
): void {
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
  terminal.print(['', `${summary(findings, absence)}${all ? '' : ' Add --all to list every check.'}`])
}
