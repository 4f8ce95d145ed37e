import { escapeUnprintable } from '../terminal.ts'
import { formatFields } from './format-fields.ts'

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

/** Returns a function that formats a JSON line of a log as one line of text, followed by its error, if any. */
export async function prettyFormat(colorize: boolean): Promise<(line: string) => string> {
  const { prettyFactory } = await import('pino-pretty')
  const pretty = prettyFactory({ colorize, translateTime: 'SYS:HH:MM:ss.l' })
  return line => {
    const {
      level,
      time,
      msg = '',
      component,
      node: _,
      err,
      ...fields
    } = JSON.parse(line) as Readonly<Record<string, unknown>>
    const text = `${component === undefined ? '' : `${component}: `}${msg}${formatFields(fields)}`
    return (
      pretty(
        printable({
          level,
          ...(time !== undefined && { time }),
          msg: text,
          ...(err !== undefined && { err }),
        }),
      ) ?? ''
    )
  }
}
