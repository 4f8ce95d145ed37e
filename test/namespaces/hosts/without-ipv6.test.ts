import { expect, test } from 'vitest'
import { Namespace } from '../../support/lab/namespace.ts'
import { describeLab } from '../../support/lab/needs.ts'
import { lacking, runProgram } from '../../support/lab/program.ts'

describeLab('kernel without IPv6', ['python3'], () => {
  test('accepts BGP connections and gossip over IPv4 when bound to ::', async () => {
    const host = new Namespace('four')
    try {
      const { err, out } = await host.inside(() => runProgram('wildcard.ts', { through: lacking('ipv6') }))
      expect(err).toBe('')
      expect(JSON.parse(out)).toEqual({ session: 'Established', joined: 1 })
    } finally {
      host.remove()
    }
  })
})

describeLab('host with net.ipv6.bindv6only=1', ['sysctl'], () => {
  test('receives IPv4 and IPv6 datagrams on :: without the native addon', async () => {
    const host = new Namespace('apart')
    try {
      const through = ['sh', '-c', 'ip link set lo up; sysctl -qw net.ipv6.bindv6only=1; exec "$@"', 'sh']
      const { err, out } = await host.inside(() => runProgram('both-families.ts', { through }))
      expect([err, out]).toEqual(['', '127.0.0.1 ::1'])
    } finally {
      host.remove()
    }
  })
})
