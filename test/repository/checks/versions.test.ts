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
