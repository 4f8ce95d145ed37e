import { getPriority } from 'node:os'
import { expect, test } from 'vitest'
import { describeLab } from '../../../support/lab/needs.ts'
import { runProgram } from '../../../support/lab/program.ts'

describeLab('thread scheduling priority', ['setpriv'], () => {
  const nice = getPriority()

  test('switches to real-time scheduling and back', async () => {
    const { err, out } = await runProgram('thread-priority.ts')
    expect(err).toBe('')
    expect(JSON.parse(out)).toEqual([
      { told: 'realtime', nice, policy: 2 },
      { told: 'none', nice, policy: 0 },
    ])
  })

  test('keeps normal scheduling without the capability CAP_SYS_NICE', async () => {
    const { err, out } = await runProgram('thread-priority.ts', {
      through: ['setpriv', '--bounding-set=-sys_nice', '--inh-caps=-sys_nice', '--no-new-privs'],
    })
    expect(err).toBe('')
    expect(JSON.parse(out)).toEqual([
      { told: 'none', nice, policy: 0 },
      { told: 'none', nice, policy: 0 },
    ])
  })
})
