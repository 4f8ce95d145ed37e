import { escapeUnprintable } from '../terminal.ts'
import { formatFields } from './format-fields.ts'

/** Priorities of syslog, by which `journalctl -p` selects. */
const priorities: Readonly<Record<string, number>> = {
  fatal: 2,
  error: 3,
  warn: 4,
  info: 6,
  debug: 7,
  trace: 7,
}

/** The error's message, without its stack trace. */
function causeOf(err: unknown): string {
  if (typeof err !== 'object' || err === null) return ''
  const { message } = err as { readonly message?: unknown }
  return typeof message === 'string' ? `: ${message}` : ''
}

/** Formats a JSON log line as text with a `<priority>` prefix, which the journal strips. */
export function journalFormat(line: string): string {
  const {
    level,
    time: _,
    msg = '',
    component,
    node: __,
    err,
    ...fields
  } = JSON.parse(line) as Readonly<Record<string, unknown>>
  const where = component === undefined ? '' : `${String(component)}: `
  return `<${priorities[String(level)] ?? 6}>${escapeUnprintable(`${where}${String(msg)}${causeOf(err)}${formatFields(fields)}`)}\n`
}
