import { readFileSync } from 'node:fs'
import { expect, test } from 'vitest'

const root = new URL('../../../', import.meta.url)
const { debianChangelog, debianPage, debianPages } = (await import(
  new URL('scripts/lib/debian-manual.mjs', root).href
)) as {
  debianChangelog: () => string
  readonly debianPage: (page: string) => string
  readonly debianPages: readonly string[]
}

test('the Debian package has the page that its systemd unit names', () => {
  const unit = readFileSync(new URL('deploy/debian/carillon.service', root), 'utf8')
  const [, page] = /^Documentation=file:\/usr\/share\/doc\/carillon\/(.+)$/m.exec(unit) ?? []
  expect(debianPages).toContain(page)
})

test('every page of the Debian package exists', () => {
  for (const page of debianPages) expect(debianPage(page)).toMatch(/^# /m)
})

test('a packaged page keeps its links to other packaged pages', () => {
  const page = debianPage('hosts/configuration.md')
  expect(page).toContain('[reference](../reference/configuration.md)')
  expect(page).toContain('[health check](checks-and-hooks.md#health-checks)')
  expect(page).toContain('[route](#routes)')
})

test('a link to a page that the package lacks becomes plain text', () => {
  expect(debianPage('hosts/configuration.md')).toContain('A VIP can also come from a DHCP server.')
})

test('the package has the upgrade steps, linked with its pages', () => {
  expect(debianPage('operations/upgrading.md')).toContain('](../CHANGELOG.md#upgrade-steps)')
  expect(debianChangelog()).toContain('](operations/security.md#gossip-without-a-key)')
})
