import { expect, it } from 'vitest'
import { exactRanges, type HealthEffect, spanUnassigned, withHealthRanges } from './health-ranges.ts'

function conditionsWith(effects: Record<string, HealthEffect>) {
  const failures = Object.entries(effects).map(
    ([address, effect]) => [address, { effect, why: 'down' }] as const,
  )
  return withHealthRanges({ unable: {}, without: {} }, exactRanges(new Map(failures)))
}

const failing = ['10.0.0.10', '10.0.0.2', '10.0.0.5', '10.0.0.3', 'fd00::2']
const conditions = conditionsWith(Object.fromEntries(failing.map(address => [address, 'failing'])))

it('an exact range contains only failing addresses', () => {
  expect([...(conditions.lost ?? [])]).toEqual([
    '10.0.0.2-10.0.0.3',
    '10.0.0.5-10.0.0.5',
    '10.0.0.10-10.0.0.10',
    'fd00::2-fd00::2',
  ])
})

it('a range that spans unassigned addresses ends at the next healthy VIP', () => {
  const { lost = [] } = spanUnassigned(conditions, () => [...failing, '10.0.0.4', 'fd00::1'])
  expect([...lost]).toEqual(['10.0.0.2-10.0.0.3', '10.0.0.5-10.0.0.10', 'fd00::2-fd00::2'])
})

it('adjacent addresses with different effects have separate ranges', () => {
  const { lost, strict, unserved } = conditionsWith({
    '10.0.0.1': 'failing',
    '10.0.0.2': 'strict',
    '10.0.0.3': 'kept',
  })
  expect(lost).toEqual(new Set(['10.0.0.1-10.0.0.1', '10.0.0.2-10.0.0.2']))
  expect(strict).toEqual(new Set(['10.0.0.2-10.0.0.2']))
  expect(unserved?.get('10.0.0.3-10.0.0.3')).toBe('down')
})
