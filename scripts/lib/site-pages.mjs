// Selects the pages of the documentation site, and adapts their links.
import { cpSync, existsSync, mkdirSync, readFileSync, statSync, writeFileSync } from 'node:fs'
import { dirname, join, posix } from 'node:path'
import { at } from './project.mjs'
import { pageFor } from './published-page.mjs'

/** @import { Publication } from './publication.mjs' */

/** A fenced block, which stays as it is, or a relative link. */
export const blockOrLink = /^ *```.*?^ *```$|(!?)\[([^\]]*)\]\((?!https?:|#)([^)#\s]+)(#[^)\s]*)?\)/gms

/**
 * The file that a link shows: the target itself, or the README of a folder.
 *
 * @param {string} target a path in the repository
 */
export const fileOf = target =>
  statSync(at(target), { throwIfNoEntry: false })?.isDirectory() ? posix.join(target, 'README.md') : target

/**
 * Returns the Markdown of the site's pages by their paths in the repository: the README and every page that links lead to.
 *
 * @param {Publication | undefined} publication
 */
export function sitePages(publication) {
  /** @param {string} page */
  const read = page => pageFor(readFileSync(at(page), 'utf8'), publication)
  const pages = new Map([['README.md', read('README.md')]])
  // A `Map` also visits the pages that are added meanwhile.
  for (const [page, markdown] of pages)
    for (const [, , , link] of markdown.matchAll(blockOrLink)) {
      if (link === undefined) continue
      const file = fileOf(posix.join(posix.dirname(page), link))
      if (file.endsWith('.md') && !pages.has(file) && existsSync(at(file))) pages.set(file, read(file))
    }
  return pages
}

/**
 * @param {string} file
 * @param {string} text
 */
function write(file, text) {
  mkdirSync(dirname(file), { recursive: true })
  writeFileSync(file, text)
}

/**
 * Copies the site's pages. Any other file that a page links to is served as plain text.
 * A link to a folder without a README loses its target.
 *
 * @param {string} folder receives the pages
 * @param {string} base the path at which the site is served
 * @param {Publication} [publication]
 */
export function copyPages(folder, base, publication) {
  for (const [page, markdown] of sitePages(publication)) {
    /** @type {(whole: string, mark: string, text: string, link: string | undefined, anchor: string) => string} */
    const adapt = (whole, mark, text, link, anchor = '') => {
      if (link === undefined) return whole
      const target = posix.join(posix.dirname(page), link)
      if (mark === '!') {
        cpSync(at(target), join(folder, target))
        return whole
      }
      const file = fileOf(target)
      if (!existsSync(at(file))) return text
      if (file.endsWith('.md')) return `[${text}](/${file}${anchor})`
      cpSync(at(file), join(folder, 'public/files', `${file}.txt`))
      return `<a href="${base}files/${file}.txt" target="_self">${text}</a>`
    }
    write(join(folder, page), markdown.replaceAll(blockOrLink, adapt))
  }
  cpSync(at('site/index.md'), join(folder, 'index.md'))
}
