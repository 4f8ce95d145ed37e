import { expect, it } from 'vitest'
import { addressesIn } from './check-targets.ts'

it.each([
  ['tcp://192.0.2.53:80', ['192.0.2.53']],
  ['http://[2001:DB8:0::53]:8080/healthz', ['2001:db8::53']],
  ['/usr/bin/dig @192.0.2.5 example.com. && /usr/bin/dig @2001:db8::5', ['192.0.2.5', '2001:db8::5']],
  ['/opt/check-1.2.3.4.5 --at 12:30', []],
])('finds the addresses in %s', (text, expected) => {
  expect(addressesIn(text)).toEqual(expected)
})
