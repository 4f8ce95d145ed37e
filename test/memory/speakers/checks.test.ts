import type { ServiceHealth } from '@carillon/core'
import type { ServiceHealthEvents } from '@carillon/model'
import { EventEmitter } from 'eventemitter3'
import { expect, it } from 'vitest'
import { resource, service } from '../../support/memory/resource.ts'
import { daemons, runs } from '../../support/memory/sites.ts'

const addresses = Array.from({ length: 120 }, (_, i) => `10.0.0.${i + 1}`)
const metallb = 'metallb.io/v1beta1'
const manifests = [
  resource(metallb, 'IPAddressPool', 'lan', { addresses: ['10.0.0.0/24'] }),
  resource(metallb, 'L2Advertisement', 'lan', { ipAddressPools: ['lan'] }),
  ...addresses.map(address => service(address)),
]

it('a host releases exactly the IPs whose health checks fail, even if they are many and scattered', async () => {
  const failing = new Set<string>()
  const events = new EventEmitter<ServiceHealthEvents>()
  const health: ServiceHealth = {
    events,
    failureOf: (_, address) => (failing.has(address) ? 'refuses connections' : undefined),
  }
  const hosts = daemons(1, manifests)
  await hosts.during(
    2000,
    Promise.all([hosts.start('a', runs(manifests, { health })), hosts.start('b'), hosts.start('c')]),
  )
  const own = addresses.filter(address => hosts.holders(address)[0] === 'a')
  expect(own.length).toBeGreaterThan(20)
  for (const [i, address] of own.entries()) if (i % 2 === 0) failing.add(address)
  events.emit('health:changed')
  await hosts.run(500)
  for (const address of addresses) expect(hosts.holders(address), address).toHaveLength(1)
  for (const address of own) expect(hosts.holders(address)[0] === 'a', address).toBe(!failing.has(address))
})
