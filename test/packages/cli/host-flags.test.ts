import { expect, it } from 'vitest'
import { carillon } from './carillon.ts'

it.each([
  ['192.0.2.240 dev eth0', '192.0.2.240%eth0'],
  ['192.0.2.240/24 brd 192.0.2.255 dev eth0 label eth0:1', '192.0.2.240/24%eth0'],
  ['192.0.2.240%eth0:1', '192.0.2.240%eth0'],
])('--address %s suggests %s', async (address, suggestion) => {
  const { code, err } = await carillon('run', '--print-manifests', '--address', address)
  expect(code).toBe(2)
  expect(err).toContain(`did you mean ${suggestion}?`)
})

it.each([
  ['--frame-budget', '0', 0],
  ['--frame-budget', '4', 2],
  ['--frame-budget', '5', 0],
  ['--garp-refresh', '0', 0],
  ['--garp-refresh', '999', 2],
])('%s %s exits with %i', async (flag, value, expected) => {
  const { code } = await carillon('run', '--print-manifests', '--address', '192.0.2.240', flag, value)
  expect(code).toBe(expected)
})
