import { escapeUnprintable } from '../terminal.ts'

/** Line breaks between stack frames, as opposed to line breaks inside an error message. */
const stackBreak = /\n(?=\s+at |caused by: )/

/** Escapes unprintable characters in all fields of a log line, so that they cannot control the terminal. */
function printable(value: unknown, key = ''): unknown {
  if (typeof value === 'string')
    return (key === 'stack' ? value.split(stackBreak) : [value]).map(escapeUnprintable).join('\n')
  if (Array.isArray(value)) return value.map(item => printable(item))
  if (typeof value !== 'object' || value === null) return value
  return Object.fromEntries(
    Object.entries(value).map(([name, inner]) => [escapeUnprintable(name), printable(inner, name)]),
  )
}

/** Returns a function that formats a JSON line of a log as readable text. */
export async function prettyFormat(colorize: boolean): Promise<(line: string) => string> {
  const { prettyFactory } = await import('pino-pretty')
  const pretty = prettyFactory({ colorize, translateTime: 'SYS:HH:MM:ss.l' })
  return line => pretty(printable(JSON.parse(line))) ?? ''
}
