import { expect, test } from 'vitest'
import { Namespace } from '../../support/lab/namespace.ts'
import { describeLab } from '../../support/lab/needs.ts'
import { runProgram } from '../../support/lab/program.ts'

describeLab('BFD worker threads loaded from TypeScript sources', [], () => {
  test('establishes and closes a session, then lets the process exit', async () => {
    const host = new Namespace('bfd')
    try {
      const { err, out, status } = await host.inside(() => runProgram('bfd-alone.ts'))
      expect({ err, out, status }).toEqual({ err: '', out: '["peer-admin-down"]', status: 0 })
    } finally {
      host.remove()
    }
  })
})
