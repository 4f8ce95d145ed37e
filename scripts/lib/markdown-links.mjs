import { posix } from 'node:path'
import { blockOrLink, fileOf, sitePages } from './site-pages.mjs'

/** @import { Publication } from './publication.mjs' */

/**
 * Mends each relative link or image whose target is not shipped with the page. A link to a page then leads to the
 * site, because the repository's copy installs from a clone. Other links lead to the repository at the release's tag.
 * Without a publication, each becomes plain text.
 *
 * @param {string} markdown
 * @param {object} page
 * @param {string} page.folder the page's folder in the repository
 * @param {(target: string) => boolean} page.isShipped gets the path as the page has it, without the anchor
 * @param {Publication | undefined} page.publication
 */
export function withoutBrokenLinks(markdown, { folder, isShipped, publication }) {
  const pages = publication && sitePages(publication)
  /** @type {(whole: string, mark: string, text: string, target: string | undefined, anchor: string) => string} */
  const mend = (whole, mark, text, target, anchor = '') => {
    if (target === undefined || isShipped(target)) return whole
    if (publication === undefined) return text
    const path = posix.join(folder, target)
    const page = fileOf(path)
    if (pages?.has(page)) return `[${text}](${publication.site}${page.replace(/\.md$/, '.html')}${anchor})`
    const view = mark === '!' ? 'raw' : 'blob'
    return `${mark}[${text}](${publication.url}/${view}/${publication.tag}/${path}${anchor})`
  }
  return markdown.replaceAll(blockOrLink, mend)
}
