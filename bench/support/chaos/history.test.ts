import { expect, it } from 'vitest'
import { faultKinds } from './fault.ts'
import { daemonCooldownMs, generateHistory } from './history.ts'

const histories = Array.from({ length: 24 }, (_, i) => generateHistory(i + 1))

it('generates the same history for the same seed', () => {
  expect(generateHistory(7)).toEqual(histories[6])
  expect(generateHistory(11).faults).not.toEqual(generateHistory(7).faults)
})

it('covers every topology and every kind of fault in the default run', () => {
  const topologies = histories.map(({ hosts, isSticky }) => `${hosts.length} ${isSticky}`)
  expect(new Set(topologies)).toEqual(new Set(['2 false', '2 true', '3 false', '3 true']))
  const kinds = histories.flatMap(({ faults }) => faults.map(({ kind }) => kind))
  expect(new Set(kinds)).toEqual(new Set(Object.keys(faultKinds)))
})

it('signals a daemon only after it has recovered from its previous fault', () => {
  for (const { hosts, faults } of histories) {
    for (const host of hosts) {
      const signals = faults.filter(fault => faultKinds[fault.kind].signal && fault.hosts.includes(host))
      for (const [i, { to }] of signals.slice(0, -1).entries())
        expect(signals[i + 1]?.from).toBeGreaterThanOrEqual(to + daemonCooldownMs)
    }
  }
})
