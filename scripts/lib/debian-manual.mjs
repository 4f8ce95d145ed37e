// The part of the manual that the Debian package installs in /usr/share/doc/carillon.
import { readdirSync, readFileSync } from 'node:fs'
import { posix } from 'node:path'
import { withoutBrokenLinks } from './markdown-links.mjs'
import { at } from './project.mjs'
import { pageFor } from './published-page.mjs'

/** @param {string} folder */
const pagesIn = folder =>
  readdirSync(at('docs', folder))
    .filter(name => name.endsWith('.md'))
    .map(name => `${folder}/${name}`)

const references = [
  'configuration',
  'files',
  'flags',
  'guarantees',
  'limits',
  'metrics',
  'reason-codes',
  'settings',
]

/** The pages that the administrator of a host needs, relative to docs. */
export const debianPages = [
  'how-it-works.md',
  ...['hosts', 'network', 'operations'].flatMap(pagesIn).toSorted(),
  'migrating/from-keepalived.md',
  ...references.map(name => `reference/${name}.md`),
]

/**
 * Returns a page as the package installs it.
 *
 * @param {string} page
 * @param {import('./publication.mjs').Publication} [publication]
 */
export function debianPage(page, publication) {
  const folder = posix.dirname(page)
  const markdown = withoutBrokenLinks(pageFor(readFileSync(at('docs', page), 'utf8'), publication), {
    folder: posix.join('docs', folder),
    isShipped: target => [...debianPages, '../CHANGELOG.md'].includes(posix.join(folder, target)),
    publication,
  })
  return markdown.replaceAll('../CHANGELOG.md', 'CHANGELOG.md')
}

/**
 * Returns the changelog, which has the upgrade steps. The package installs it in the top folder of the pages.
 *
 * @param {import('./publication.mjs').Publication} [publication]
 */
export function debianChangelog(publication) {
  const markdown = withoutBrokenLinks(pageFor(readFileSync(at('CHANGELOG.md'), 'utf8'), publication), {
    folder: '',
    isShipped: target => debianPages.includes(posix.relative('docs', target)),
    publication,
  })
  return markdown.replaceAll('](docs/', '](')
}
