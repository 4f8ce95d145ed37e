import { expect, it, vi } from 'vitest'
import { MemoryGroups } from '../test-support/memory-groups.ts'

it("a member's own entry shows its new IP address after a DHCP change", async () => {
  const cluster = new MemoryGroups()
  const network = cluster.network.host('dhcp-client')
  const lease = (address: string): void => {
    cluster.network.setAddresses('dhcp-client', address)
    network.setLink({
      name: 'eth0',
      addresses: [{ address, prefixLength: 24, scope: 'global', usable: true }],
    })
  }
  lease('10.0.0.76')
  const group = await cluster.join('n1', { network, bind: { port: 7947 }, peers: [] })
  const changed = vi.fn()
  group.on('members:changed', changed)
  lease('10.0.0.77')
  await cluster.clock.advanceAsync(500)
  expect(group.members).toEqual([{ name: 'n1', address: '10.0.0.77:7947' }])
  expect(changed).toHaveBeenCalledOnce()
})
