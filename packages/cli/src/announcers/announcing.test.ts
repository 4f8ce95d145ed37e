import { expect, it } from 'vitest'
import type { Flag } from '../command-line/flags/flag.ts'
import { type AnnouncingOptions, announcingFlags } from '../command-line/flags/shared.ts'
import { announcing } from './announcing.ts'

const flags = Object.fromEntries(
  Object.entries<Flag>(announcingFlags).map(([key, flag]) => [key, flag.default]),
) as AnnouncingOptions

it('passes on the settings under the names and with the types of the engine', () => {
  const options = announcing({ ...flags, sticky: true, holdDown: 5, checkOwners: 'off' })
  expect(options).toMatchObject({ sticky: true, spread: false, holdDownMs: 5, checkOwners: false })
  expect(options).not.toHaveProperty('bgpDrainTimeMs')
  expect(announcing(flags).checkOwners).toBe(true)
})

it('rejects --sticky together with --spread', () => {
  expect(announcing({ ...flags, sticky: false, spread: true })).toMatchObject({ whenIsolated: 'announce' })
  expect(() => announcing({ ...flags, sticky: true, spread: true })).toThrow(
    /^--sticky and --spread cannot be combined/,
  )
})

it('passes on --bgp-drain-time, up to a minute', () => {
  expect(announcing({ ...flags, bgpDrainTime: 0 }).bgpDrainTimeMs).toBe(0)
  expect(() => announcing({ ...flags, bgpDrainTime: 60_001 })).toThrow(
    '--bgp-drain-time 60001: expected at most',
  )
})

it('parses a range of VRRP virtual router IDs, and rejects invalid ranges with a hint', () => {
  expect(announcing(flags).vrrp).toBeUndefined()
  expect(announcing({ ...flags, vrrp: '50-99' }).vrrp).toEqual({ virtualRouterIds: [50, 99], version: 3 })
  expect(announcing({ ...flags, vrrp: '7', vrrpVersion: '2' }).vrrp).toEqual({
    virtualRouterIds: [7, 7],
    version: 2,
  })
  for (const vrrp of ['', '0-5', '9-8', '1-256', '50-', 'all', '50,99'])
    expect(() => announcing({ ...flags, vrrp })).toThrow(
      /^--vrrp .*: (?:expected a range of virtual router IDs|did you mean (?:8-9|50-99))/,
    )
})
