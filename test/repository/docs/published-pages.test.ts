import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { posix } from 'node:path'
import { expect, test } from 'vitest'

const root = new URL('../../../', import.meta.url)
const read = (path: string): string => readFileSync(new URL(path, root), 'utf8')
const script = (name: string) => import(new URL(`scripts/lib/${name}.mjs`, root).href)
const { pageFor } = await script('published-page')
const { publicationOf } = await script('publication')
const { withoutBrokenLinks } = await script('markdown-links')
const { fileOf } = await script('site-pages')

const candidate = publicationOf({ repository: 'Example/Fork' }, '2.0.0-rc.1')
const stable = publicationOf({ repository: 'Example/Fork' }, '2.0.0')

const readmesIn = (folder: string): readonly string[] =>
  readdirSync(new URL(folder, root)).map(name => `${folder}/${name}/README.md`)

const manual = readdirSync(new URL('docs', root), { recursive: true, encoding: 'utf8' })
  .filter(name => name.endsWith('.md') && !name.startsWith('contributing'))
  .map(name => `docs/${name}`)

const pages = ['README.md', ...manual, ...['packages', 'examples', 'deploy/helm'].flatMap(readmesIn)]

const fromClone =
  /npm run (pack|deb|image)\b|\/path\/to\/c|carillon-\S+\.tgz|-1a2b3c4|carillon deploy\/helm|<!-- (clone|published)|\]\(\{/g

test.each(pages)('in a release, %s needs no build from a clone', page => {
  expect(pageFor(read(page), candidate).match(fromClone)).toBe(null)
})

test.each(pages)('in a release, %s links to no page that installs from a clone', page => {
  const options = { folder: posix.dirname(page), isShipped: () => false, publication: candidate }
  const published: string = withoutBrokenLinks(pageFor(read(page), candidate), options)
  const links = published.matchAll(
    /\]\(https:\/\/github\.com\/Example\/Fork(?:\/blob\/[^/]+\/([^)#]*))?[)#]/g,
  )
  const linked: string[] = Array.from(links, ([, path = '.']) => fileOf(path))
  const atTag = linked.filter(file => file.endsWith('.md') && existsSync(new URL(file, root)))
  expect(atTag.filter(file => read(file).match(fromClone))).toEqual([])
})

// The archive has two platforms, and therefore no manifest.json.
test.each(pages)("in a release, %s names no tool that cannot load the release's image archive", page => {
  const tools = /docker load|minikube image load|kind load|docker-archive:/g
  expect(pageFor(read(page), candidate).match(tools)).toBe(null)
})

test.each(pages)('without a repository, %s names no address, and stays true after a release', page => {
  const untrue = /ghcr\.io|oci:\/\/|<!-- (clone|published)|no published image|is published yet/gi
  expect(pageFor(read(page), undefined).match(untrue)).toBe(null)
})

test.each([
  ['README.md', candidate, '\nnpm install carillon@next\n'],
  ['README.md', stable, '\nnpm install carillon\n'],
  ['README.md', stable, '[release](https://github.com/Example/Fork/releases/tag/v2.0.0)'],
  [
    'packages/gossip/README.md',
    candidate,
    '```sh\nnpm install @carillon/gossip@next @carillon/runtime@next @carillon/sockets@next\n',
  ],
  [
    'docs/kubernetes/install.md',
    stable,
    '\nhelm install carillon oci://ghcr.io/example/charts/carillon --version 2.0.0 --namespace metallb-system\n',
  ],
  [
    'docs/kubernetes/install.md',
    stable,
    '{ name: carillon, newName: ghcr.io/example/carillon, newTag: 2.0.0 }',
  ],
  ['docs/hosts/install.md', stable, '    image: ghcr.io/example/carillon:'],
  [
    'examples/custom-controller/README.md',
    candidate,
    '\nmv "$(npm pack --silent carillon@next)" carillon.tgz\n',
  ],
])('a release of %s installs by name (%#)', (page, publication, text) => {
  expect(pageFor(read(page), publication)).toContain(text)
})

test.each([
  ['../../docs/hosts/install.md#install', 'docs/hosts/install.html#install'],
  ['../../README.md', 'README.html'],
  ['../../deploy/helm/carillon', 'deploy/helm/carillon/README.html'],
])('the link to the page %s leads to the site', (link, path) => {
  const options = { folder: 'packages/arp', isShipped: () => false, publication: stable }
  expect(withoutBrokenLinks(`[a](${link})`, options)).toBe(`[a](https://example.github.io/Fork/${path})`)
})

test('links to files that an artifact lacks lead to the tag, or become text', () => {
  const page = '[a](../../docs/a.md#x) ![b](b.png) [c](shipped.md) [d](#d)\n```ts\nlist[0](argument)\n```'
  const options = { folder: 'packages/arp', isShipped: (target: string) => target === 'shipped.md' }
  const rest = '[c](shipped.md) [d](#d)\n```ts\nlist[0](argument)\n```'
  expect(withoutBrokenLinks(page, options)).toBe(`a b ${rest}`)
  expect(withoutBrokenLinks(page, { ...options, publication: stable })).toBe(
    `[a](https://github.com/Example/Fork/blob/v2.0.0/docs/a.md#x) ![b](https://github.com/Example/Fork/raw/v2.0.0/packages/arp/b.png) ${rest}`,
  )
})
