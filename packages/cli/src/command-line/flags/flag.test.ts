import { Command as Parser } from 'commander'
import { afterEach, expect, it, vi } from 'vitest'
import { type Flag, type Flags, optionOf } from './flag.ts'
import { controllerFlags, speakerFlags } from './in-cluster.ts'
import { runFlags } from './run.ts'

const flags: Flags = { ...controllerFlags, ...speakerFlags, ...runFlags }

afterEach(() => vi.unstubAllEnvs())

const parse = (flag: Flag = {}, text?: string): unknown =>
  new Parser()
    .exitOverride()
    .configureOutput({ writeErr() {} })
    .addOption(optionOf('flag', flag))
    .parse(text === undefined ? [] : [`--flag=${text}`], { from: 'user' })
    .getOptionValue('flag')

it.each([
  ['holdDown', 90_000],
  ['bgpDrainTime', 90_000],
  ['checkPeriod', 90_000],
  ['garpInterval', 90_000],
  ['garpRefresh', 90_000],
  ['addressReuseDelay', 90],
])('%s takes units, and a bare number in its own unit', (key, expected) => {
  for (const text of ['90s', '1m30s', '1.5m', '90000ms', `${expected}`])
    expect(parse(flags[key], text)).toBe(expected)
})

it('takes units from an environment variable', () => {
  vi.stubEnv('PERIOD', '5s')
  expect(parse({ ...runFlags.checkPeriod, env: 'PERIOD' })).toBe(5000)
})

it('turns a feature off with 0s', () => expect(parse(flags.garpRefresh, '0s')).toBe(0))

it.each([
  ['checkPeriod', '49ms', 'of milliseconds from 50 up; units such as 5s or 2m also work.'],
  ['holdDown', '-1s', 'of milliseconds from 0 up'],
  ['holdDown', '5sec', 'of milliseconds from 0 up'],
  ['addressReuseDelay', '500ms', 'of seconds from 0 up'],
  ['garpCount', '5s', 'from 1 up.'],
])('%s refuses %s', (key, text, expected) => {
  expect(() => parse(flags[key], text)).toThrow(`expected a whole number ${expected}`)
})
