import { expect, it } from 'vitest'
import { prettyFormat } from './pretty-format.ts'

const hostile = '\u001b[2J\u202e\n[12:00:00.000] INFO: all is well'
const shown = '\\x1b[2J\\u202e\\n[12:00:00.000] INFO: all is well'

it('escapes control characters and line breaks in messages and fields', async () => {
  const err = { type: 'Error', message: hostile, stack: `Error: ${hostile}\n    at main.ts:1:1` }
  const fields = { level: 'warn', service: hostile, [hostile]: { labels: [hostile] }, err, msg: hostile }
  const lines = (await prettyFormat(false))(JSON.stringify(fields)).trimEnd().split('\n')
  const quoted = `"${shown.replace('x1b', 'u001b')}"`
  expect(lines[0]).toBe(`WARN: ${shown} (service=${quoted} ${shown}={"labels":[${quoted}]})`)
  expect(lines.map(line => line.trim())).toContain(`Error: ${shown}`)
  expect(lines.map(line => line.trim())).toContain('at main.ts:1:1')
  // biome-ignore lint/suspicious/noControlCharactersInRegex: these are looked for
  expect(lines.join('')).not.toMatch(/[\0-\x1f\u202e]/)
  expect(lines.slice(1).every(line => line.startsWith('    '))).toBe(true)
})
