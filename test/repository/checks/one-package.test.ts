import { readFileSync } from 'node:fs'
import { fileURLToPath } from 'node:url'
import { expect, it } from 'vitest'

const at = (path: string): string => fileURLToPath(new URL(`../../../${path}`, import.meta.url))
const { joinedDependencies, joinedExports } = (await import(at('scripts/lib/one-package.mjs'))) as {
  joinedDependencies(): unknown
  joinedExports(): unknown
}

it('the root package, installed from git, has the exports and dependencies of all packages', () => {
  const { exports, dependencies } = JSON.parse(readFileSync(at('package.json'), 'utf8'))
  expect(exports).toEqual(joinedExports())
  expect(dependencies).toEqual(joinedDependencies())
})
