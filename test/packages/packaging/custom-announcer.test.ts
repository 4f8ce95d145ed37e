import { cpSync, mkdirSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { announcerContract } from '@carillon/core/testing'
import { beforeAll, describe, expect, it } from 'vitest'
import { compile } from '../../support/compile.ts'
import { nodes } from '../../support/nodes.ts'
import { readersProject, run } from './support/packed.ts'

const example = fileURLToPath(new URL('../../../examples/custom-announcer/', import.meta.url))
const installed = join(readersProject, 'custom-announcer')

beforeAll(() => {
  rmSync(installed, { recursive: true, force: true })
  mkdirSync(installed)
  for (const file of ['hosts-file.ts', 'hosts-file.test.ts', 'tsconfig.json', 'package.json'])
    cpSync(join(example, file), join(installed, file))
})

it('the custom-announcer example compiles with only the carillon package installed', () => {
  expect(compile(installed)).toBe('')
})

describe.each(nodes)('under Node $release', ({ path }) => {
  it('the example passes the announcer contract suite and its own tests', async () => {
    const test = join('dist', 'hosts-file.test.js')
    const { printed, code } = await run(await path(), ['--test', '--test-reporter=tap', test], {
      cwd: installed,
    })
    expect(code, printed).toBe(0)
    const checks = announcerContract(() => {
      throw new TypeError('only names are asked for')
    })
    const passed = new Set([...printed.matchAll(/^ *ok \d+ - (.+)$/gm)].map(([, name]) => name))
    expect(checks.filter(({ name }) => !passed.has(name))).toEqual([])
  })
})
