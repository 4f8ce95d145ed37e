/** Formats a field value. Strings are quoted only if they contain white space or quotes. */
function formatValue(value: unknown): string {
  const text = typeof value === 'string' ? value : JSON.stringify(value)
  return typeof value === 'string' && /[\s"]/.test(text) ? JSON.stringify(text) : text
}

/** Formats the fields of a log line as a suffix of its message. */
export function formatFields(fields: Readonly<Record<string, unknown>>): string {
  const pairs = Object.entries(fields).map(([name, value]) => `${name}=${formatValue(value)}`)
  return pairs.length === 0 ? '' : ` (${pairs.join(' ')})`
}
