import { expect, it } from 'vitest'
import { ipv6, Lab, minute } from './test-support/lab.ts'
import { replaceServer } from './test-support/scripted-server.ts'

it('names a server that refuses, until that server falls silent', async () => {
  const lab = await Lab.build()
  let isSilent = false
  await replaceServer(lab, ({ type }) => {
    if (isSilent) return undefined
    return type === 'discover' ? { type: 'offer', address: '10.0.0.50' } : { type: 'nak' }
  })
  const lease = await lab.open('a')
  await lab.pass(10 * minute)
  expect(lease.problem).toBe('the DHCP server 10.0.0.1 refuses 10.0.0.50; check its range and reservations')
  isSilent = true
  await lab.pass(3 * minute)
  expect(lease.problem).toBeUndefined()
})

it('names an offered address that another device uses', async () => {
  const lab = await Lab.build({ pool: ['10.0.0.50'] })
  await lab.respond(lab.host('printer'), () => '10.0.0.50')
  const lease = await lab.open('a')
  await lab.pass(minute)
  expect(lease.problem).toBe('another device uses the offered address 10.0.0.50')
})

it('names an offer that the caller rejects', async () => {
  const lab = await Lab.build()
  const lease = await lab.open('a', { accept: () => false })
  await lab.pass(minute)
  expect(lease.problem).toBe('the DHCP server 10.0.0.1 offers 10.0.0.50, which cannot be used')
})

it('names an interface without a link-local address for DHCPv6', async () => {
  const lab = await Lab.build(ipv6)
  const network = lab.network.host('a')
  network.setLink({ name: 'eth0', addresses: [] })
  const lease = await lab.open('a', { network, interface: 'eth0' })
  await lab.pass(minute)
  expect(lease.problem).toBe('eth0 has no usable IPv6 link-local address, which DHCPv6 needs')
})
