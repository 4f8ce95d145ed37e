import { createRequire } from 'node:module'
import { fileURLToPath } from 'node:url'
import { expect, it } from 'vitest'

const at = (path: string): string => fileURLToPath(new URL(`../../../${path}`, import.meta.url))

interface Esbuild {
  build(options: object): Promise<{ readonly outputFiles: readonly { readonly text: string }[] }>
}

const { build } = createRequire(at('packages/web/package.json'))('esbuild') as Esbuild

it('the election can be bundled for browsers', async () => {
  const { outputFiles } = await build({
    stdin: {
      contents:
        "import { elect } from '@carillon/runtime/election'\nglobalThis.owner = elect('192.0.2.1', [{ node: 'a' }])",
      resolveDir: at(''),
    },
    bundle: true,
    write: false,
    platform: 'browser',
    conditions: ['@carillon/source'],
  })
  const scope: { owner?: string } = {}
  new Function('globalThis', outputFiles[0]?.text ?? '')(scope)
  expect(scope.owner).toBe('a')
})
