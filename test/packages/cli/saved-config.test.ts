import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { carillon } from './carillon.ts'

const clean = `# Größe: two hosts
peers: [192.0.2.1, 192.0.2.2]
addresses:
  - address: 192.0.2.240
    healthCheck: tcp://127.0.0.1:80
`

async function printed(content: string | Uint8Array): Promise<{ code: number; out: string }> {
  const folder = mkdtempSync(join(tmpdir(), 'carillon-acceptance-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  const file = join(folder, 'carillon.yaml')
  writeFileSync(file, content)
  const { code, out } = await carillon('run', '--config', file, '--print-config')
  return { code, out }
}

it.each([
  ['CRLF', clean.replaceAll('\n', '\r\n')],
  ['a byte order mark', `\uFEFF${clean}`],
  ['UTF-16', Buffer.from(`\uFEFF${clean}`, 'utf16le')],
  ['Latin-1', Buffer.from(clean, 'latin1')],
  ['no final newline', clean.trimEnd()],
  ['trailing spaces', clean.replaceAll('\n', '  \n')],
  ['document markers', `---\n${clean}...\n`],
])('a configuration file with %s has the same result as a clean one', async (_, content) => {
  const expected = await printed(clean)
  expect(expected).toEqual({ code: 0, out: expect.stringContaining('tcp://127.0.0.1:80') })
  expect(await printed(content)).toEqual(expected)
})

it('refuses a value that is not UTF-8', async () => {
  const text = `${clean}onMove: /bin/echo Größe\n`
  expect((await printed(text)).code).toBe(0)
  expect(await printed(Buffer.from(text, 'latin1'))).toEqual({ code: 1, out: '' })
})
