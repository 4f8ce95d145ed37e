import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { expect, test } from 'vitest'

const root = fileURLToPath(new URL('../../..', import.meta.url))

/** The folders in .gitignore. They hold generated files. */
const ignored = new Set(readFileSync(join(root, '.gitignore'), 'utf8').match(/(?<=^\/?)[^/\n].*(?=\/$)/gm))

/** Lists the pages without git, because a source archive has no repository. */
function pagesIn(folder: string): readonly string[] {
  return readdirSync(join(root, folder), { withFileTypes: true }).flatMap(entry => {
    const path = join(folder, entry.name)
    if (!entry.isDirectory()) return path.endsWith('.md') ? path : []
    const isIgnored = ignored.has(path) || ['.git', 'node_modules', 'dist'].includes(entry.name)
    return isIgnored ? [] : pagesIn(path)
  })
}

const pages = pagesIn('')

test('the pages include the manual and the READMEs of the packages', () => {
  expect(pages).toEqual(
    expect.arrayContaining(['README.md', 'docs/library/tutorial.md', 'packages/arp/README.md']),
  )
})

/** Returns the heading anchors of a page, as GitHub generates them. */
const anchorsOf = (text: string): readonly string[] =>
  [...text.replaceAll(/^```.*?^```$/gms, '').matchAll(/^#+ (.+)$/gm)].map(([, heading = '']) =>
    heading
      .replaceAll(/\[([^\]]*)\]\([^)]*\)/g, '$1')
      .toLowerCase()
      .replaceAll(/[^\p{L}\p{N}\s_-]/gu, '')
      .replaceAll(' ', '-'),
  )

test.each(pages)('every relative link in %s resolves', page => {
  const text = readFileSync(join(root, page), 'utf8')
  // A release fills in the targets in braces.
  const links = [
    ...text.replaceAll(/^ *```.*?^ *```$/gms, '').matchAll(/\]\((?!https?:|\{)([^)#\s]*)(?:#([^)\s]+))?\)/g),
  ]
  const wrong = links.filter(([, path = '', anchor]) => {
    const target = path === '' ? join(root, page) : join(root, dirname(page), path)
    if (!existsSync(target)) return true
    return anchor !== undefined && !anchorsOf(readFileSync(target, 'utf8')).includes(anchor)
  })
  expect(wrong.map(([link]) => link)).toEqual([])
})
