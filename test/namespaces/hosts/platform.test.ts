import { expect, test } from 'vitest'
import { cable, Namespace } from '../../support/lab/namespace.ts'
import { describeLab } from '../../support/lab/needs.ts'
import { runProgram } from '../../support/lab/program.ts'
import { platformContract } from '../../support/platform-contract.ts'

describeLab('the kernel and the addon', ['taskset', 'arping', 'ndisc6'], () => {
  // One check waits two minutes for the reply filter to expire.
  test('meet the contract of the simulated machine', async () => {
    const host = new Namespace('platform')
    const neighbour = new Namespace('neighbour')
    try {
      cable(host, neighbour, {
        a: ['198.51.100.1/24', '2001:db8:1::1/64', 'fe80::1/64'],
        b: ['198.51.100.2/24', '2001:db8:1::2/64', 'fe80::2/64'],
      })
      const through = ['env', `NEIGHBOUR=${neighbour.name}`, 'sh', '-c', 'ip link set lo up; exec "$@"', 'sh']
      const { err, out } = await host.inside(() => runProgram('platform.ts', { through }))
      expect([err, out.trim().split('\n')]).toEqual(['', Object.keys(platformContract)])
    } finally {
      host.remove()
      neighbour.remove()
    }
  }, 300_000)
})
