import { expect, it } from 'vitest'
import { merge } from './merge.ts'
import type { HostVip, Values } from './settings.ts'
import { withinLimits } from './vip-limits.ts'

const leased = (count: number): HostVip[] =>
  Array.from({ length: count }, (_, i) => ({ address: `192.0.2.${i + 1}`, lease: true }))
const ipv6 = (count: number): HostVip[] =>
  Array.from({ length: count }, (_, i) => ({ address: `2001:db8::${(i + 1).toString(16)}` }))

function admit(vips: readonly HostVip[], running?: readonly HostVip[], values: Partial<Values> = {}) {
  const { settings, refusals } = withinLimits(merge({ values, vips }), undefined, running)
  return { vips: settings.vips, refused: refusals.map(({ message }) => message.split(' ')[0]) }
}

it('refuses only the leased VIPs after the first 100', () => {
  const plain = { address: '198.51.100.1' }
  expect(admit([...leased(102), plain])).toEqual({
    vips: [...leased(100), plain],
    refused: ['192.0.2.101', '192.0.2.102'],
  })
})

it('refuses the IPv6 VIPs after the first 3,000, also those from DHCP', () => {
  const vips = [...ipv6(3001), { address: 'dhcp6:web' }, { address: 'dhcp:web' }]
  expect(admit(vips).refused).toEqual(['2001:db8::bb9', 'dhcp6:web'])
})

it.each(['none', 'forward'] as const)('has no limit of IPv6 VIPs with accept: %s', accept => {
  expect(admit(ipv6(3001), [], { accept }).refused).toEqual([])
})

it('refuses a new first entry instead of a running VIP, until there is room', () => {
  const added = { address: '198.51.100.1', lease: true }
  expect(admit([added, ...leased(100)], leased(100))).toEqual({ vips: leased(100), refused: [added.address] })
  expect(admit([added, ...leased(99)], leased(100)).refused).toEqual([])
})

it('keeps the running entry of a VIP whose new lease is refused', () => {
  const plain = { address: '198.51.100.1' }
  const running = [plain, ...leased(100)]
  expect(admit([{ ...plain, lease: true }, ...leased(100)], running)).toEqual({
    vips: running,
    refused: [plain.address],
  })
})
