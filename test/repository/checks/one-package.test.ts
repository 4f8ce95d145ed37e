import { readFileSync } from 'node:fs'
import { fileURLToPath } from 'node:url'
import { expect, it } from 'vitest'

const at = (path: string): string => fileURLToPath(new URL(`../../../${path}`, import.meta.url))
const { joinedDependencies, joinedExports } = (await import(at('scripts/lib/one-package.mjs'))) as {
  joinedDependencies(): unknown
  joinedExports(): object
}

it('the root package, installed from git, has the exports and dependencies that follow from the packages', () => {
  const { exports, dependencies } = JSON.parse(readFileSync(at('package.json'), 'utf8'))
  expect(exports).toEqual({ ...joinedExports(), './package.json': './package.json' })
  expect(dependencies).toEqual(joinedDependencies())
})

// Lerna does not update this manifest, and for Yarn, no range matches a prerelease. It would search the registry instead.
it('the root package does not depend on the workspace packages', () => {
  const { devDependencies } = JSON.parse(readFileSync(at('package.json'), 'utf8'))
  expect(Object.keys(devDependencies).filter(name => name.startsWith('@carillon/'))).toEqual([])
})
