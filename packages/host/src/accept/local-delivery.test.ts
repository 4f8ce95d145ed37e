import type { Plan } from '@carillon/model'
import { expect, it } from 'vitest'
import type { DeliveryBackend } from './delivery-backend.ts'
import { LocalDelivery } from './local-delivery.ts'

it('reports new rules for 1,000 addresses once per route, with one lookup per Service', async () => {
  const addresses = Array.from({ length: 1000 }, (_, i) => `10.0.${i >> 8}.${i & 255}`)
  const backend: DeliveryBackend = {
    via: 'nftables',
    start: async () => {},
    accept: () => {},
    stateOf: () => 'accepted',
    onChange: () => {},
    [Symbol.asyncDispose]: async () => {},
  }
  const acceptance = new LocalDelivery(backend)
  const services = new Map(addresses.map(address => [address, { addresses: [address] }]))
  let looks = 0
  const plan = {
    addresses: new Map(addresses.map(address => [address, { services: [address] }])),
    services: {
      get: (key: string) => {
        looks++
        return services.get(key)
      },
    },
  } as unknown as Plan
  acceptance.follow({ plan, events: { on: () => {} } } as never)
  const routes = acceptance.announcers.map(make => make({} as never)).find(one => one.speakers === 'each')
  const reported: string[] = []
  routes?.events.on('announcement:changed', ({ address }) => reported.push(address))
  const single = addresses.map(address => ({ address: `${address}/32`, services: [address] }))
  routes?.announce([{ address: '10.0.0.0/16', services: addresses }, ...single] as never)
  looks = 0
  backend.onChange(addresses)
  expect(reported).toEqual(['10.0.0.0/16', ...single.map(one => one.address)])
  expect(looks).toBeLessThanOrEqual(4 * addresses.length)
})
