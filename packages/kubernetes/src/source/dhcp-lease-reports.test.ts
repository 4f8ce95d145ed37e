import { expect, it } from 'vitest'
import { currentLeases, leaseText, readLeases } from './dhcp-lease-reports.ts'

const at = (minutes: number): Date => new Date(Date.UTC(2026, 0, 1, 0, minutes))
const lease = (address: string, from: number, until: number) => ({
  name: 'default/web',
  from: at(from),
  leased: { address, until: at(until), server: '10.0.0.1' },
})
const none = (from: number) => ({ name: 'default/web', from: at(from) })

it('round-trips leases, and skips malformed entries', () => {
  const leases = [lease('10.0.0.5', 0, 10), none(3)]
  const texts = leases.map(leaseText)
  const damaged = [
    '',
    'default/web',
    'a=none soon',
    'a=10.0.0.500 2026-01-01/2026-01-02 x',
    texts[0]?.slice(0, 40),
  ]
  expect(readLeases('a', [...damaged, ...texts].join(', '))).toEqual(
    leases.map(one => ({ node: 'a', ...one })),
  )
})

it.each([
  ['the most recent lease', [lease('10.0.0.5', 0, 60), lease('10.0.0.6', 5, 15)], '10.0.0.6'],
  ['an unexpired lease, although another node got none', [lease('10.0.0.5', 0, 10), none(9)], '10.0.0.5'],
  ['no lease, once the last lease has expired', [lease('10.0.0.5', 0, 10), none(10)], undefined],
  ['a lease obtained after that', [none(10), lease('10.0.0.5', 11, 21)], '10.0.0.5'],
])('currentLeases selects %s', (_, reports, address) => {
  for (const order of [reports, reports.toReversed()]) {
    const current = currentLeases(order.map((one, i) => ({ node: `${i}`, ...one })))
    expect(current.get('default/web')?.leased?.address).toBe(address)
  }
})
