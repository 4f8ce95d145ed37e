import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, inject, it } from 'vitest'
import { must } from './support/install.ts'

const project = inject('carillon')
const installed = join(project, 'node_modules/carillon')

/** The text of each file of the bundle that an entry point loads. */
function loadedBy(entry: string): string[] {
  const { exports } = JSON.parse(readFileSync(join(installed, 'package.json'), 'utf8'))
  const paths = new Set([join(installed, exports[entry].default)])
  const texts: string[] = []
  for (const path of paths) {
    const text = readFileSync(path, 'utf8')
    texts.push(text)
    for (const [, target = ''] of text.matchAll(/(?:from|import)\s*["'](\.[^"']+\.js)["']/g))
      paths.add(join(path, '..', target))
  }
  // The first file only re-exports its bundle.
  return texts.slice(1)
}

it("`import 'carillon'` loads at most 30 files of the bundle", () => {
  const { length } = loadedBy('.')
  expect(length).toBeGreaterThan(1)
  expect(length).toBeLessThanOrEqual(30)
})

// The bounds are the figures of 0.6.0. The whole library has 1.9 MB.
it.each([
  ['gossip', 27, 420_011],
  ['arp', 26, 314_876],
  ['bgp', 30, 733_171],
  // The BFD thread imports this entry point.
  ['sockets', 24, 204_579],
])('a lone import of carillon/%s loads at most %i files and %i bytes', (name, files, bytes) => {
  const texts = loadedBy(`./${name}`)
  expect(texts.length).toBeLessThanOrEqual(files)
  expect(texts.join('').length).toBeLessThanOrEqual(bytes)
})

it('exports are identical across entry points exactly where they are in the separate packages', async () => {
  const { exports } = JSON.parse(readFileSync(join(installed, 'package.json'), 'utf8'))
  const entries = Object.entries<{ default: string }>(exports).filter(([path]) => path !== './package.json')
  /** Lists each export as the position of the first export with the same value. */
  const identitiesOf = async (specifiers: readonly string[]): Promise<string[]> => {
    const program = `
      const first = new Map()
      for (const [index, specifier] of ${JSON.stringify(specifiers)}.entries())
        for (const [name, value] of Object.entries(await import(specifier))) {
          if (!first.has(value)) first.set(value, index + ' ' + name)
          console.log(index, name, Object(value) === value ? first.get(value) : 'primitive')
        }`
    return (await must(process.execPath, ['--input-type=module', '--eval', program], project)).split('\n')
  }
  const packages = new URL('../../../packages/', import.meta.url).href
  const bundled = await identitiesOf(entries.map(([path]) => `carillon${path.slice(1)}`))
  const separate = await identitiesOf(entries.map(([, file]) => file.default.replace('./lib/', packages)))
  const withExports = new Set(bundled.filter(Boolean).map(line => line.split(' ')[0]))
  expect([...withExports]).toEqual(Object.keys(entries))
  expect(bundled).toEqual(separate)
})
