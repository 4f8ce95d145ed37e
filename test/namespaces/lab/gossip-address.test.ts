import { expect, test } from 'vitest'
import { cable, Namespace, ready } from '../../support/lab/namespace.ts'
import { describeLab } from '../../support/lab/needs.ts'
import { runProgram } from '../../support/lab/program.ts'

describeLab('gossip advertise address on a multihomed host', [], () => {
  test('advertises the source address of the route to its peers, or else of the default route', async () => {
    const host = new Namespace('host')
    const other = new Namespace('other')
    try {
      host.ip('link', 'add', 'docker0', 'type', 'bridge')
      host.ip('address', 'add', '172.17.0.1/16', 'dev', 'docker0')
      host.ip('link', 'set', 'docker0', 'up')
      cable(host, other, { name: 'storage', a: ['10.1.0.1/24'], b: ['10.1.0.2/24'] })
      cable(host, other, { name: 'lan', a: ['10.2.0.1/24'], b: ['10.2.0.2/24'] })
      cable(host, other, {
        name: 'cluster',
        a: ['192.168.50.1/24', 'fd00:50::1/64'],
        b: ['192.168.50.2/24', 'fd00:50::2/64'],
      })
      host.ip('route', 'add', 'default', 'via', '10.2.0.2')
      await ready(host, 'cluster')
      // A deprecated address.
      host.ip('address', 'add', 'fd00:50::aaaa/64', 'dev', 'cluster', 'nodad', 'preferred_lft', '0')
      const { err, out } = await host.inside(() => runProgram('advertised.ts'))
      expect(err).toBe('')
      expect(JSON.parse(out)).toEqual(['10.2.0.1', '192.168.50.1', '192.168.50.1', 'fd00:50::1', '10.2.0.1'])
    } finally {
      host.remove()
      other.remove()
    }
  })
})
