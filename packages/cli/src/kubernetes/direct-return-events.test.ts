import type { Speaker } from '@carillon/core'
import { emptySnapshot, type Snapshot } from '@carillon/model'
import type { Link } from '@carillon/runtime'
import { FakeClock } from '@carillon/runtime/testing'
import { EventEmitter } from 'eventemitter3'
import { expect, it } from 'vitest'
import { recordDirectReturnEvents } from './direct-return-events.ts'

/** The speaker of `node`. Node a records the events of Services without an owner, and node b runs the Pods. */
function start(node: string, names = ['web']) {
  const metadataOf = (name: string) => ({
    namespace: 'default',
    name,
    labels: { 'kubernetes.io/service-name': name },
  })
  const snapshot = {
    ...emptySnapshot,
    nodes: ['a', 'b', 'c'].map(name => ({ metadata: { name } })),
    services: [...names, 'plain'].map(name => ({ metadata: metadataOf(name) })),
    endpointSlices: names.map(name => ({ metadata: metadataOf(name), endpoints: [{ nodeName: 'b' }] })),
  } as unknown as Snapshot
  const clock = new FakeClock()
  const events = new EventEmitter()
  const links: Link[] = []
  const recorded: string[] = []
  recordDirectReturnEvents({
    node,
    clock,
    speaker: { plan: undefined, links, events: events as unknown as Speaker['events'] },
    source: { current: () => snapshot },
    direct: { status: () => names.map(name => ({ service: `default/${name}` })) },
    recorder: { record: ({ type, reason, about }) => void recorded.push(`${type} ${reason} ${about.name}`) },
  })

  function addLink(name: string): void {
    links.push({ name } as Link)
    events.emit('plan:changed')
    clock.advance(1000)
  }
  return { clock, recorded, addLink }
}

it.each(['a', 'b'])('node %s warns once of a DSR Service when the eBPF data plane appears', node => {
  const { recorded, addLink } = start(node)
  addLink('cilium_host')
  expect(recorded).toEqual([])
  addLink('bpfin.cali')
  addLink('bpfout.cali')
  expect(recorded).toEqual(['Warning dsrPathFailed web'])
})

it('a node that neither owns nor runs the Service records nothing', () => {
  const { recorded, addLink } = start('c')
  addLink('bpfin.cali')
  expect(recorded).toEqual([])
})

it('100 Services get their events at a rate that the recorder accepts', () => {
  const { clock, recorded, addLink } = start(
    'a',
    Array.from({ length: 100 }, (_, i) => `web-${i}`),
  )
  addLink('bpfin.cali')
  expect(recorded).toHaveLength(4)
  clock.advance(24_000)
  expect(new Set(recorded).size).toBe(100)
})
