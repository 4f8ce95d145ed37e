// Selects the pages of the documentation site, and adapts their links.
import { cpSync, existsSync, mkdirSync, readFileSync, statSync, writeFileSync } from 'node:fs'
import { dirname, join, posix } from 'node:path'
import { blockOrLink } from './markdown-links.mjs'
import { at } from './project.mjs'
import { pageFor } from './published-page.mjs'

/** @param {string} path */
const isFolder = path => statSync(at(path)).isDirectory()

/**
 * @param {string} file
 * @param {string} text
 */
function write(file, text) {
  mkdirSync(dirname(file), { recursive: true })
  writeFileSync(file, text)
}

/**
 * Copies the README and every page that links lead to, at their paths in the repository. Any other file that a
 * page links to is served as plain text. A link to a folder without a README loses its target.
 *
 * @param {string} folder receives the pages
 * @param {string} base the path at which the site is served
 * @param {import('./publication.mjs').Publication} [publication]
 */
export function copyPages(folder, base, publication) {
  const pages = new Set(['README.md'])
  // A `Set` also visits the pages that are added meanwhile.
  for (const page of pages) {
    /** @type {(whole: string, mark: string, text: string, link: string | undefined, anchor: string) => string} */
    const adapt = (whole, mark, text, link, anchor = '') => {
      if (link === undefined) return whole
      const target = posix.join(posix.dirname(page), link)
      if (mark === '!') {
        cpSync(at(target), join(folder, target))
        return whole
      }
      const file = isFolder(target) ? posix.join(target, 'README.md') : target
      if (!existsSync(at(file))) return text
      if (file.endsWith('.md')) {
        pages.add(file)
        return `[${text}](/${file}${anchor})`
      }
      cpSync(at(file), join(folder, 'public/files', `${file}.txt`))
      return `<a href="${base}files/${file}.txt" target="_self">${text}</a>`
    }
    const markdown = pageFor(readFileSync(at(page), 'utf8'), publication)
    write(join(folder, page), markdown.replaceAll(blockOrLink, adapt))
  }
  cpSync(at('site/index.md'), join(folder, 'index.md'))
}
