import type { TrackedConnection } from '@carillon/sockets/unstable'
import { expect, it } from 'vitest'
import { type Destinations, staleEntryFilter } from './stale-conntrack.ts'

const vip = '192.0.2.100'
const connection = (protocol: 'udp' | 'tcp', by: string, answered = true): TrackedConnection => ({
  protocol,
  to: { address: vip, port: 53 },
  by: { address: by, port: 53 },
  answered,
})
const destinations = (protocol: string, ...endpoints: readonly string[]): Destinations =>
  new Map([[`${protocol} ${vip}:53`, new Set(endpoints.map(one => `${one}:53`))]])
const toHost = (protocol: string): Destinations => new Map([[`${protocol} ${vip}:53`, undefined]])

it.each([
  [
    'an endpoint that is gone',
    destinations('udp', '10.0.0.2'),
    destinations('udp', '10.0.0.1', '10.0.0.2'),
    true,
  ],
  ['an endpoint of a Service that is gone', new Map(), destinations('udp', '10.0.0.1'), true],
  ['an endpoint where this host now answers itself', toHost('udp'), destinations('udp', '10.0.0.1'), true],
  ['an endpoint that is there', destinations('udp', '10.0.0.1'), undefined, false],
  ['a port of no Service', destinations('tcp', '10.0.0.1'), undefined, false],
] as const)('the conntrack entry of a UDP client at %s is stale: %4$s', (_, now, before, expected) => {
  expect(staleEntryFilter(now, before)?.(connection('udp', '10.0.0.1'))).toBe(expected)
})

it('keeps TCP connections on their endpoint', () => {
  expect(staleEntryFilter(destinations('tcp', '10.0.0.2'))?.(connection('tcp', '10.0.0.1'))).toBe(false)
})

it.each(['tcp', 'udp'] as const)('marks a %s connection that predates the rules as stale', protocol => {
  for (const now of [destinations(protocol, '10.0.0.1'), toHost(protocol)])
    expect(staleEntryFilter(now)?.(connection(protocol, vip, false))).toBe(true)
})

it('keeps connections to a local process when a Service takes over its port', () => {
  expect(staleEntryFilter(destinations('tcp', '10.0.0.1'))?.(connection('tcp', vip))).toBe(false)
})

it('skips the conntrack scan if only TCP endpoints change', () => {
  expect(staleEntryFilter(destinations('tcp', '10.0.0.1'), destinations('tcp', '10.0.0.2'))).toBeUndefined()
})
