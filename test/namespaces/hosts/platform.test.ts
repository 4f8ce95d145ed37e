import { expect, test } from 'vitest'
import { Namespace } from '../../support/lab/namespace.ts'
import { describeLab } from '../../support/lab/needs.ts'
import { runProgram } from '../../support/lab/program.ts'
import { platformContract } from '../../support/platform-contract.ts'

describeLab('the kernel and the addon', ['taskset'], () => {
  test('meet the contract of the simulated machine', async () => {
    const host = new Namespace('platform')
    try {
      const through = ['sh', '-c', 'ip link set lo up; exec "$@"', 'sh']
      const { err, out } = await host.inside(() => runProgram('platform.ts', { through }))
      expect([err, out.trim().split('\n')]).toEqual(['', Object.keys(platformContract)])
    } finally {
      host.remove()
    }
  })
})
