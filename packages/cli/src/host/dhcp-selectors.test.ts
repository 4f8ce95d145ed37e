import type { Speaker } from '@carillon/core'
import { reportUnmatchedSelectors } from '@carillon/host/unstable'
import { expect, it } from 'vitest'
import { allChecksOf, allHooksOf } from './checks-and-hooks.ts'
import type { HostSettings } from './settings.ts'

/** The faults of a host whose only VIP has no DHCP lease yet. */
function faultsOf(vip: object, values: object): readonly string[] {
  const vips = [{ address: 'dhcp:web', field: 'addresses[0]', ...vip }]
  const settings = { vips, values, origins: {} } as unknown as HostSettings
  const messages: string[] = []
  const plan = { addresses: new Map(), services: new Map() }
  const speaker = {
    node: 'a',
    events: { on: (_: string, listener: (plan: object) => void) => listener(plan) },
    faults: { report: ({ message }: { message: string }) => messages.push(message) },
  } as unknown as Speaker
  reportUnmatchedSelectors(speaker, () => ({
    'health check': allChecksOf(settings),
    hook: allHooksOf(settings).onMove.flatMap(hook => ('selector' in hook ? [hook.selector as object] : [])),
  }))
  return messages
}

it('reports no fault for the checks and hooks of a VIP that has no DHCP lease yet', () => {
  const own = { onMove: ['/bin/true'], healthCheck: ['/bin/true'], trackInterfaces: ['eth1'] }
  expect(faultsOf(own, {})).toEqual([])
  expect(faultsOf({}, { onMove: ['address-web=/bin/true'], check: ['address-web=/bin/true'] })).toEqual([])
})

it('reports a mistyped Service beside such a VIP', () => {
  expect(faultsOf({}, { onMove: ['address-wbe=/bin/true'] })).toEqual([
    'a hook on a is for default/address-wbe, which matches no VIP',
  ])
})
