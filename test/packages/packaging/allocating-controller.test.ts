import { execPath } from 'node:process'
import { expect, it } from 'vitest'
import { buildExample } from './support/example.ts'
import { run } from './support/packed.ts'

it('the allocating-controller example compiles against the tarball, and passes its in-memory tests', async () => {
  const cwd = buildExample('allocating-controller')
  const { printed, code } = await run(execPath, ['--test', '--test-reporter=tap', 'reconciler.test.js'], {
    cwd,
  })
  expect([code, /^# pass (\d+)/m.exec(printed)?.[1]], printed).toEqual([0, '2'])
})
