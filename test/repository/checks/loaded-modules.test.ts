import { readFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { fileURLToPath } from 'node:url'
import ts from 'typescript'
import { expect, it } from 'vitest'

const root = fileURLToPath(new URL('../../../', import.meta.url))

/** The Carillon packages whose compiled modules an import loads, directly or indirectly. */
function packagesLoadedBy(path: string): readonly string[] {
  const modules = new Set([`${root}packages/${path}`])
  for (const module of modules) {
    const { importedFiles } = ts.preProcessFile(readFileSync(module, 'utf8'))
    for (const { fileName } of importedFiles)
      if (/^(\.|@carillon\/)/.test(fileName)) modules.add(createRequire(module).resolve(fileName))
  }
  return [...new Set([...modules].map(module => module.slice(root.length).split('/')[1] ?? ''))].sort()
}

it.each([
  'arp/dist/thread/serve.js',
  'gossip/dist/wire/index.js',
  'bgp/dist/wire/index.js',
  'dhcp/dist/index.js',
  'sockets/dist/index.js',
])('%s loads only its own package and the runtime', path => {
  expect(packagesLoadedBy(path)).toEqual([path.split('/')[0], 'runtime'].sort())
})

it('gossip also loads the sockets, its default network', () => {
  expect(packagesLoadedBy('gossip/dist/index.js')).toEqual(['gossip', 'runtime', 'sockets'])
})

it('core loads the model and the runtime', () => {
  expect(packagesLoadedBy('core/dist/index.js')).toEqual(['core', 'model', 'runtime'])
})
