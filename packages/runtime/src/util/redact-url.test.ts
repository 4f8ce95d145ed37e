import { expect, it } from 'vitest'
import { redactUrl, redactUrlsIn } from './redact-url.ts'

it.each([
  ['http://host:8080/health', 'http://host:8080/health'],
  ['https://admin:secret@[fd00::1]:8443/a?token=secret#secret', 'https://***@[fd00::1]:8443/a'],
  ['http://secret@host/', 'http://***@host/'],
  ['http://host/a?mail=secret@example.org', 'http://host/a'],
  ['web=http://admin:secret@host:99999/', 'web=http://***@host:99999/'],
  ['http://admin:se@cr/e t@host/a', 'http://***@host/a'],
  ['http://admin:123/secret@host/a', 'http://***@host/a'],
  ['http://admin:sec?ret@host/a', 'http://***'],
  ['http://admin:sec#ret@host/a', 'http://***'],
  ['http:/admin:secret@host', 'http:/***@host'],
  ['http//admin:secret@host', '***@host'],
  ['admin:secret@host/a?next=http://secret', '***@host/a'],
  ['admin:sec?ret@host', '***'],
])('shows the URL %s as %s', (url, shown) => {
  expect(redactUrl(url)).toBe(shown)
  expect(redactUrl(shown)).toBe(shown)
})

it.each([
  ['curl -f http://a:secret@one/ https://two/?secret -s', 'curl -f http://***@one/ https://two/ -s'],
  [`curl 'http://a:my secret@one/?a=b c' -s`, `curl 'http://***@one/' -s`],
  ['Get "https://one/api?secret": refused', 'Get "https://one/api": refused'],
  ['--http http://one/?secret: not an IP address', '--http http://one/: not an IP address'],
  ['is a@b ready? see /etc/role', 'is a@b ready? see /etc/role'],
])('shows the text %s as %s', (text, shown) => {
  expect(redactUrlsIn(text)).toBe(shown)
})
