import { arp, ndp } from '@carillon/arp'
import { type AddressConflict, announcerContext } from '@carillon/core'
import { systemNetwork } from '@carillon/sockets'
import { expect, test } from 'vitest'
import { eventually } from '../../support/eventually.ts'
import { cable, Namespace, ready } from '../../support/lab/namespace.ts'
import { describeLab } from '../../support/lab/needs.ts'

describeLab('address conflict detection', [], () => {
  test('detects by ARP and NDP probes that another host uses the address', async () => {
    const node = new Namespace('node')
    const other = new Namespace('other')
    const mac = '02:00:00:00:00:77'
    try {
      cable(node, other, { a: ['10.0.0.1/24', 'fe80::1/64'], b: ['10.0.0.2/24', 'fd00::2/64'] })
      other.ip('link', 'set', 'eth0', 'address', mac)
      await ready(node)
      await ready(other)
      node.enter()
      const conflicts: AddressConflict[] = []
      const options = { thread: false, probe: true }
      const context = announcerContext({ node: 'node', network: systemNetwork() })
      const announcers = [arp(options)(context), ndp(options)(context)]
      for (const [i, announcer] of announcers.entries()) {
        announcer.events.on('address:conflict', conflict => conflicts.push(conflict))
        await announcer.start()
        const address = ['10.0.0.2', 'fd00::2'][i] as string
        announcer.announce([{ address, services: ['default/web'], options: { interfaces: 'all' } }])
      }
      await eventually('both conflicts', () => conflicts.length > 1 || undefined)
      for (const announcer of announcers) await announcer[Symbol.asyncDispose]()
      expect(conflicts.toSorted((a, b) => a.address.localeCompare(b.address))).toEqual([
        { address: '10.0.0.2', interface: 'eth0', mac },
        { address: 'fd00::2', interface: 'eth0', mac },
      ])
    } finally {
      node.leave()
      node.remove()
      other.remove()
    }
  })
})
