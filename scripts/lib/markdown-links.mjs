import { posix } from 'node:path'

/** @import { Publication } from './publication.mjs' */

/** A fenced block, which stays as it is, or a relative link. */
export const blockOrLink = /^ *```.*?^ *```$|(!?)\[([^\]]*)\]\((?!https?:|#)([^)#\s]+)(#[^)\s]*)?\)/gms

/**
 * Mends each relative link or image whose target is not shipped with the page. It then leads to the repository at the
 * release's tag, or becomes plain text without a publication.
 *
 * @param {string} markdown
 * @param {object} page
 * @param {string} page.folder the page's folder in the repository
 * @param {(target: string) => boolean} page.isShipped gets the path as the page has it, without the anchor
 * @param {Publication | undefined} page.publication
 */
export function withoutBrokenLinks(markdown, { folder, isShipped, publication }) {
  /** @type {(whole: string, mark: string, text: string, target: string | undefined, anchor: string) => string} */
  const mend = (whole, mark, text, target, anchor = '') => {
    if (target === undefined || isShipped(target)) return whole
    if (publication === undefined) return text
    const view = mark === '!' ? 'raw' : 'blob'
    return `${mark}[${text}](${publication.url}/${view}/${publication.tag}/${posix.join(folder, target)}${anchor})`
  }
  return markdown.replaceAll(blockOrLink, mend)
}
