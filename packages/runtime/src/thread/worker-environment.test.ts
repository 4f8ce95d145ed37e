import { expect, it } from 'vitest'
import { workerEnvironment } from './worker-environment.ts'

const compiled = 'file:///app/node_modules/carillon/worker.js'
const started = (execArgv: string[], NODE_OPTIONS?: string, pnp?: string) => ({
  execArgv,
  env: { PATH: '/bin', NODE_OPTIONS },
  versions: { pnp },
})

it('drops preloads in every spelling, and keeps the flags that resolve modules', () => {
  const flags = ['-r', 'a.cjs', '--require=b.cjs', '-C', 'dev', '--import', 'c.mjs', '--preserve-symlinks']
  expect(workerEnvironment([compiled], started(flags, '--require ./d.cjs --conditions=test'))).toEqual({
    execArgv: ['--conditions=test', '--conditions=dev', '--preserve-symlinks'],
    env: { PATH: '/bin' },
  })
})

it('drops the flags that a worker refuses', () => {
  const flags = ['--input-type=module', '--eval', 'import "x"', '--max-old-space-size=64', '--inspect']
  expect(workerEnvironment([compiled], started(flags)).execArgv).toEqual([])
})

it.each([
  ['a TypeScript module', 'file:///app/network.ts', undefined],
  ['an alias', '#network', undefined],
  ["Yarn's Plug'n'Play", compiled, '3'],
])('keeps the preloads for %s', (_, module, pnp) => {
  const process = started(['--import', 'tsx'], '--require "/my app/\\"x\\".cjs"', pnp)
  expect(workerEnvironment([compiled, module], process).execArgv).toEqual([
    '--require=/my app/"x".cjs',
    '--import=tsx',
  ])
})
