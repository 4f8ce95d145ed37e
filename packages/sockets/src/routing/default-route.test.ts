import { describe, expect, it } from 'vitest'
import { defaultLink4, defaultLink6 } from './default-route.ts'

const route4 = (...rows: readonly string[]): string =>
  ['Iface\tDestination\tGateway \tFlags\tRefCnt\tUse\tMetric\tMask\t\tMTU\tWindow\tIRTT', ...rows, ''].join(
    '\n',
  )
const route6 = (to: string, metric: string, flags: string, link: string): string =>
  `${to} 00000000000000000000000000000000 00 fe800000000000000000000000000001 ${metric} 00000001 00000000 ${flags}     ${link}`
const zero = '0'.repeat(32)

describe('defaultLink', () => {
  it('picks the IPv4 default route with the lowest metric', () => {
    const local = 'docker0\t000011AC\t00000000\t0001\t0\t0\t0\t0000FFFF\t0\t0\t0'
    const viaWifi = 'wlan0\t00000000\t0132A8C0\t0003\t0\t0\t600\t00000000\t0\t0\t0'
    const viaCable = 'eth0\t00000000\t0132A8C0\t0003\t0\t0\t100\t00000000\t0\t0\t0'
    const rejected = '*\t00000000\t00000000\t0200\t0\t0\t0\t00000000\t0\t0\t0'
    expect(defaultLink4(route4(rejected, viaWifi, viaCable, local))).toBe('eth0')
    expect(defaultLink4(route4(local))).toBeUndefined()
    expect(defaultLink4('')).toBeUndefined()
  })

  it('ignores the IPv6 default routes of the egress tunnel', () => {
    const toPeer = route6(`${zero} 00`, '00000400', '00000003', 'carillon0')
    const toRouter = route6(`${zero} 00`, '00000400', '00450003', 'eth0')
    expect(defaultLink6([toPeer, toRouter].join('\n'))).toBe('eth0')
    expect(defaultLink6(toPeer)).toBeUndefined()
  })

  it('ignores IPv6 reject routes', () => {
    const refuses = route6(`${zero} 00`, 'ffffffff', '00200200', 'lo')
    const far = route6(`${zero} 00`, '00000400', '00450003', 'eth1')
    const near = route6(`${zero} 00`, '00000064', '00450003', 'eth0')
    const subnet = route6(`20010db8${'0'.repeat(24)} 40`, '00000001', '00000001', 'eth2')
    expect(defaultLink6([subnet, refuses, far, near].join('\n'))).toBe('eth0')
    expect(defaultLink6([subnet, refuses].join('\n'))).toBeUndefined()
  })
})
