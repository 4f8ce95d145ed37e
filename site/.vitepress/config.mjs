// The documentation site. scripts/docs.mjs copies the pages into `pages`, and then runs VitePress.
import { readFileSync, realpathSync } from 'node:fs'
import { createRequire } from 'node:module'
import { defineConfig } from 'vitepress'
import { noticesFile, noticesOf } from '../../scripts/lib/notices.mjs'
import { at } from '../../scripts/lib/project.mjs'

/** Empty unless the site is built for a repository. */
const sourceUrl = process.env.CARILLON_SOURCE_URL

/** The sections and links of the manual's index, in its order. */
function sidebar() {
  const index = readFileSync(new URL('../../docs/README.md', import.meta.url), 'utf8')
  const [, ...sections] = index.split(/^## /m)
  return sections.map(section => ({
    text: section.slice(0, section.indexOf('\n')),
    collapsed: false,
    items: Array.from(section.matchAll(/^- \[(.+)\]\((.+)\.md\)$/gm), ([, text, page]) => ({
      text,
      link: `/docs/${page}`,
    })),
  }))
}

/** The anchor of a heading as GitHub makes it, so that each link works in both places. */
const slugify = heading =>
  heading
    .toLowerCase()
    .replaceAll(/[^\p{L}\p{N}\s_-]/gu, '')
    .replaceAll(' ', '-')

function renderers({ renderer: { rules } }) {
  const { fence, code_inline: inlineCode } = rules
  rules.fence = (tokens, index, ...rest) => {
    const { info, content } = tokens[index]
    if (info !== 'mermaid') return fence(tokens, index, ...rest)
    return `<MermaidDiagram source="${encodeURIComponent(content)}" />`
  }
  // Vue would evaluate the braces of a Helm template.
  rules.code_inline = (...args) => inlineCode(...args).replace('<code', '<code v-pre')
}

/** The contributors' pages use the manual's words, and would displace its answers. */
const contributorPages = /^(test|scripts|bench|docs\/contributing)\/|^CONTRIBUTING/

const renderForSearch = (source, env, markdown) =>
  contributorPages.test(env.relativePath) ? '' : markdown.render(source, env)

/** Adds the licences of the site's scripts, including those that TypeDoc copies into the API reference. */
const notices = {
  name: 'notices',
  apply: (_config, { isSsrBuild }) => !isSsrBuild,
  generateBundle(_options, bundle) {
    const modules = Object.values(bundle).flatMap(({ moduleIds = [] }) => moduleIds)
    // Rollup's virtual modules start with a null character.
    const files = modules.filter(id => !id.startsWith('\0'))
    const typedoc = realpathSync(at('node_modules/typedoc/package.json'))
    const source = noticesOf([...files, typedoc, createRequire(typedoc).resolve('lunr')])
    this.emitFile({ type: 'asset', fileName: noticesFile, source })
  },
}

export default defineConfig({
  title: 'Carillon',
  description: 'Virtual IP failover for Node.js programs, Kubernetes and Linux hosts',
  srcDir: 'pages',
  ignoreDeadLinks: 'localhostLinks',
  markdown: { anchor: { slugify }, attrs: { disable: true }, config: renderers },
  // Mermaid is large, but loads only on pages with a diagram.
  vite: { build: { chunkSizeWarningLimit: 2500 }, plugins: [notices] },
  themeConfig: {
    nav: [
      { text: 'Manual', link: '/docs/README' },
      // TypeDoc writes these pages, so the router must not handle the link.
      { text: 'API reference', link: '/api/index.html', target: '_self' },
      { text: 'Changelog', link: '/CHANGELOG' },
      ...(sourceUrl ? [{ text: 'Source', link: sourceUrl }] : []),
    ],
    sidebar: sidebar(),
    outline: [2, 3],
    search: { provider: 'local', options: { detailedView: true, _render: renderForSearch } },
  },
})
