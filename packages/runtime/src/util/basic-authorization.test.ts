import { expect, it } from 'vitest'
import { basicAuthorization } from './basic-authorization.ts'

it.each([
  ['a%40b:p%2Fw%3A', 'a@b:p/w:'],
  ['admin:100%', 'admin:100%'],
  ['admin:grüße', 'admin:grüße'],
  ['token', 'token:'],
  [':secret', ':secret'],
])('sends %s as %s', (written, sent) => {
  expect(basicAuthorization(new URL(`http://${written}@host/`))).toBe(
    `Basic ${Buffer.from(sent).toString('base64')}`,
  )
})

it('sends no header for a URL without credentials', () => {
  expect(basicAuthorization(new URL('http://host/'))).toBeUndefined()
})
