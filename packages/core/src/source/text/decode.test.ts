import { Buffer } from 'node:buffer'
import { expect, it } from 'vitest'
import { decodeText } from './decode.ts'

const text = 'kind: Node\nname: Größe\n---\nkind: Service\n'
const wide = (from: string): Buffer => Buffer.from(`\ufeff${from}`, 'utf16le')

it.each<[string, Buffer]>([
  ['UTF-8', Buffer.from(text)],
  ['UTF-8 with a byte order mark', Buffer.from(`\ufeff${text}`)],
  ['files with a mark each, put together', Buffer.from(`\ufeff${text.replace('---\n', '---\n\ufeff')}`)],
  ['UTF-16 of Windows', wide(text.replaceAll('\n', '\r\n'))],
  ['UTF-16 to which a shell has appended a newline', Buffer.concat([wide(text), Buffer.from('\n')])],
  ['UTF-16 big endian', wide(text).swap16()],
  ['line ends of Windows', Buffer.from(text.replaceAll('\n', '\r\n'))],
  ['line ends of old Macs', Buffer.from(text.replaceAll('\n', '\r'))],
])('decodes %s', (_, bytes) => {
  expect(decodeText(bytes)).toEqual({ text })
})

it('locates the first invalid character in Latin-1, and keeps the others', () => {
  expect(decodeText(Buffer.from(text, 'latin1'))).toEqual({
    invalid: { line: 2, column: 9 },
    lossyText: text.replace(/[\x80-\xff]/g, '\ufffd'),
  })
})

it.each<[string, Buffer, number, number]>([
  ['the colours of a terminal', Buffer.from('kind: \x1b[36mNode'), 1, 7],
  ['gzip', Buffer.from([0x1f, 0x8b, 8]), 1, 2],
])('locates the first invalid character in %s', (_, bytes, line, column) => {
  expect(decodeText(bytes)).toEqual({ invalid: { line, column } })
})

it.each<[string, Buffer, number, number]>([
  ['a file after a crash', Buffer.from(`${text}\0\0\0`), 5, 1],
  ['UTF-16 without a byte order mark', Buffer.from('kind: Node', 'utf16le'), 1, 2],
])('reports the NUL characters in %s', (_, bytes, line, column) => {
  expect(decodeText(bytes)).toEqual({ invalid: { line, column }, hasNul: true })
})

it('accepts a replacement character that the file contains', () => {
  for (const bytes of [Buffer.from('# \ufffd'), wide('# \ufffd')])
    expect(decodeText(bytes)).toEqual({ text: '# \ufffd' })
})
