// The tests that ../sanitizers.test.ts runs against the sanitized addon.
import { env } from 'node:process'
import { fileURLToPath } from 'node:url'
import { defineConfig } from 'vitest/config'

const here = (path: string): string => fileURLToPath(new URL(path, import.meta.url))
const conditions = ['@carillon/source']

export default defineConfig({
  root: here('../../../..'),
  resolve: { conditions },
  ssr: { resolve: { conditions } },
  test: {
    include: ['packages/sockets/src/**/*.test.ts', 'test/namespaces/lab/sockets/*.test.ts'],
    // The leak test measures memory growth, which the quarantine of AddressSanitizer distorts. The others each start a Node
    // process, which takes seconds here, to test error handling in TypeScript.
    testNamePattern: /^(?!.*(?:without a leak|capability|Linux 4\.18))/,
    // Only the test processes are instrumented: Vite would be several times slower.
    env: {
      LD_PRELOAD: env.SANITIZER_RUNTIME ?? '',
      NODE_OPTIONS: `--require "${here('preload.cjs')}"`,
    },
    setupFiles: 'test/support/seeds.ts',
    experimental: { fsModuleCache: true, fsModuleCachePath: 'node_modules/.cache/vitest' },
    isolate: false,
    maxWorkers: 1,
    testTimeout: 120_000,
    hookTimeout: 120_000,
    expect: { poll: { timeout: 10_000 } },
  },
})
