import { readdirSync, readFileSync } from 'node:fs'
import { fileURLToPath } from 'node:url'
import { expect, it } from 'vitest'

const root = fileURLToPath(new URL('../../../', import.meta.url))
const read = (path: string): string => readFileSync(`${root}${path}`, 'utf8')
const { version } = JSON.parse(read('lerna.json')) as { readonly version: string }

/** Returns the version string that follows each match of the pattern in a file. */
const after = (path: string, words: RegExp): readonly string[] =>
  [...read(path).matchAll(new RegExp(`${words.source}"?([\\w.-]+)`, 'gm'))].map(([, found = '']) => found)

it.each([
  ['package.json', /^ {2}"version": /],
  ...readdirSync(`${root}packages`).map(
    name => [`packages/${name}/package.json`, /^ {2}"version": /] as const,
  ),
  ['deploy/helm/carillon/Chart.yaml', /^(?:v|appV)ersion: /],
  ...['controller/deployment', 'speaker/daemon-set', 'overlays/servicelb/deployment'].map(
    name => [`deploy/kustomize/${name}.yaml`, /image: carillon:/] as const,
  ),
] as const)('%s has the version that Lerna has set', (path, words) => {
  expect([...new Set(after(path, words))]).toEqual([version])
})

// The packages import each other's `unstable` entry points, which differ between any two versions.
it.each(readdirSync(`${root}packages`))('%s depends on the exact version of its siblings', name => {
  const { dependencies, devDependencies, peerDependencies } = JSON.parse(
    read(`packages/${name}/package.json`),
  )
  const loose = [dependencies, devDependencies, peerDependencies]
    .flatMap(group => Object.entries(group ?? {}))
    .filter(([dependency, range]) => dependency.startsWith('@carillon/') && range !== version)
  expect(loose).toEqual([])
})
