import { spawnSync } from 'node:child_process'
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { afterEach, beforeEach, expect, test } from 'vitest'

const script = fileURLToPath(new URL('../../../scripts/check-imports.mjs', import.meta.url))

let folder: string

beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'imports-'))
  write('package.json', JSON.stringify({ devDependencies: { vitest: '1' } }))
  for (const value of ['address', 'bytes', 'errors'])
    write(`packages/runtime/src/${value}.ts`, `export const ${value} = 1`)
  for (const [name, siblings] of [
    ['runtime', []],
    ['model', ['runtime']],
    ['arp', ['runtime']],
    ['sockets', ['runtime']],
  ] as const) {
    const dependencies = Object.fromEntries(siblings.map(sibling => [`@carillon/${sibling}`, '^0.2.0']))
    write(`packages/${name}/package.json`, JSON.stringify({ dependencies }))
    write(
      `packages/${name}/tsconfig.json`,
      JSON.stringify({ references: siblings.map(sibling => ({ path: `../${sibling}` })) }),
    )
    write(
      `packages/${name}/src/index.ts`,
      siblings.map(sibling => `import '@carillon/${sibling}'`).join('\n'),
    )
  }
})

afterEach(() => rmSync(folder, { recursive: true }))

function write(path: string, text: string): void {
  mkdirSync(join(folder, dirname(path)), { recursive: true })
  writeFileSync(join(folder, path), text)
}

/** Runs the import check on `folder` and returns its output lines. The check must fail exactly when it prints something. */
function violations(): string[] {
  const { status, stdout } = spawnSync(process.execPath, [script, folder], { encoding: 'utf8' })
  expect(status).toBe(stdout === '' ? 0 : 1)
  return stdout.split('\n').filter(Boolean)
}

test('a repository that follows the import rules passes without output', () => {
  write('packages/arp/src/wire/arp.ts', "import { bytes } from '@carillon/runtime'\nimport './ethernet.ts'")
  write('packages/arp/src/wire/arp.test.ts', "import { test } from 'vitest'\nimport '@carillon/core/testing'")
  write('packages/model/src/allocation/hash.ts', "import { createHash } from 'node:crypto'")
  write('packages/runtime/src/thread/disk.ts', "import { readFile } from 'node:fs/promises'")
  // Type-only imports from any Node module are allowed, even in pure code.
  write(
    'packages/model/src/config/a.ts',
    "import type { Stats } from 'node:fs'\nimport { type Dirent } from 'node:fs'",
  )
  write('bench/allocation.ts', "import '@carillon/runtime'\nimport './support/result.ts'")
  expect(violations()).toEqual([])
})

test('reports each violation with its file', () => {
  const cases: readonly (readonly [path: string, text: string, complaint: string])[] = [
    ['packages/arp/src/a.ts', "import '@carillon/gossip'", 'arp may not import @carillon/gossip'],
    [
      'packages/arp/src/b.ts',
      "export type A = import('@carillon/gossip').A",
      'arp may not import @carillon/gossip',
    ],
    ['packages/arp/src/c.ts', "import '../../runtime/src/bytes.ts'", 'leaves the package'],
    ['packages/arp/src/d.ts', "import '@carillon/runtime/testing'", 'is for tests'],
    ['packages/arp/src/e.ts', "import 'vitest'", 'vitest is not among the dependencies'],
    ['packages/arp/src/wire/a.ts', "export { drive } from '@carillon/runtime'", 'wire/ may not import drive'],
    [
      'packages/arp/src/wire/b.ts',
      "import * as runtime from '@carillon/runtime'",
      'wire/ may not import * from runtime',
    ],
    ['packages/arp/src/wire/c.ts', "import '../index.ts'", 'lies outside of wire/'],
    ['packages/runtime/src/a.ts', "await import('@carillon/arp')", 'runtime may not import @carillon/arp'],
    [
      'packages/model/src/config/a.ts',
      "import { statSync } from 'node:fs'",
      'pure code may not import node:fs',
    ],
    ['packages/new/package.json', '{}', 'the package new is unknown'],
    ['packages/arp/tsconfig.json', '{}', 'a reference to @carillon/runtime is missing'],
    ['packages/sockets/src/index.ts', '', '@carillon/runtime is declared but not imported'],
    ['bench/a.ts', "import '../packages/runtime/src/index.ts'", 'leaves bench/'],
  ]
  for (const [path, text] of cases) write(path, text)
  const found = violations()
  expect(found).toHaveLength(cases.length)
  for (const [path, , complaint] of cases) {
    const where = path === 'packages/sockets/src/index.ts' ? 'packages/sockets/package.json' : path
    expect(found.filter(line => line.startsWith(`${where}: `) && line.includes(complaint))).toHaveLength(1)
  }
})

test('a stage of the speaker imports only earlier stages and shared files', () => {
  write('packages/core/package.json', '{}')
  write('packages/core/tsconfig.json', '{}')
  write('packages/core/src/speaker/speaker.ts', "import './reports/status.ts'")
  write('packages/core/src/speaker/election/plan.ts', "import '../inputs/peers.ts'\nimport '../feedback.ts'")
  write(
    'packages/core/src/speaker/inputs/links/link.ts',
    "import type { Plan } from '../../election/plan.ts'",
  )
  expect(violations()).toEqual([expect.stringMatching(/link\.ts: .*plan\.ts belongs to a later stage/)])
})

test('a file that the stages of the speaker share imports no stage', () => {
  write('packages/core/package.json', '{}')
  write('packages/core/tsconfig.json', '{}')
  write('packages/core/src/speaker/options.ts', "import type { Peers } from './inputs/peers.ts'")
  expect(violations()).toEqual([expect.stringMatching(/options\.ts: .*peers\.ts belongs to a later stage/)])
})
