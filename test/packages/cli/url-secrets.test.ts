import { expect, it } from 'vitest'
import { carillon } from './carillon.ts'

const malformed = [
  'http://admin:secret@127.0.0.1:99999/?token=secret',
  'http://admin:my/secret@127.0.0.1/',
  'http://admin:secret#1@127.0.0.1/',
  'ftp://admin:secret@127.0.0.1/health.json',
  'admin:secret@127.0.0.1/health?token=secret',
]

it.each(
  ['--check', '--on-move', '--on-release', '--http'].flatMap(flag => malformed.map(url => [flag, url])),
)('the usage error of %s %s shows no password or query', async (flag, url) => {
  const { code, err } = await carillon('run', '--print-manifests', '--address', '192.0.2.1', flag, url)
  expect(code).toBe(2)
  expect(err).toContain(flag)
  expect(err).not.toContain('secret')
})

it.each([
  ['run', '--on-mvoe=http://admin:secret@127.0.0.1/?secret'],
  ['status', 'http://admin:secret@127.0.0.1/?secret'],
  ['validate', 'http://admin:secret@127.0.0.1/?secret'],
])('%s shows no password or query of the misplaced URL %s', async (...words) => {
  const { code, out, err } = await carillon(...words)
  expect(code).not.toBe(0)
  expect(out + err).not.toContain('secret')
})
