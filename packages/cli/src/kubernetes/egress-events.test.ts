import type { EgressEvents, EgressState } from '@carillon/host/egress'
import { collect, parseResource } from '@carillon/model'
import { CarillonError, type Link } from '@carillon/runtime'
import { FakeClock } from '@carillon/runtime/testing'
import { EventEmitter } from 'eventemitter3'
import { expect, it } from 'vitest'
import { ebpfEffects } from '../ebpf-data-plane.ts'
import { recordEgressEvents } from './egress-events.ts'

const mail = {
  apiVersion: 'v1',
  kind: 'Service',
  metadata: { name: 'mail', annotations: { 'carillon.io/egress': 'true' } },
  spec: { type: 'LoadBalancer', ports: [{ port: 25 }] },
}
const nodes = ['a', 'b', 'c'].map(name => ({ apiVersion: 'v1', kind: 'Node', metadata: { name } }))
const snapshot = collect(
  [mail, ...nodes].flatMap(object => parseResource(object)?.resource ?? []),
  [],
)

const pod = { address: '10.244.0.5', service: 'default/mail', source: '192.168.1.240', node: 'b' }
const working: EgressState = { pods: [{ ...pod, owner: 'a' }], refused: new Map() }
const withoutOwner: EgressState = { pods: [pod], refused: new Map() }
const withoutAddress: EgressState = { pods: [], refused: new Map([['default/mail', 'noAddress']]) }
const assigned = 'Normal its Pods use the egress IP 192.168.1.240'

function start(node = 'a') {
  const clock = new FakeClock()
  const events = new EventEmitter<EgressEvents>()
  const links: Link[] = []
  const recorded: string[] = []
  let status = working
  recordEgressEvents({
    node,
    clock,
    speaker: { plan: undefined, links },
    source: { current: () => snapshot },
    egress: { events, status: () => status },
    recorder: { record: ({ type, message }) => void recorded.push(`${type} ${message}`) },
  })

  function settle(next: EgressState, forMs = 0): void {
    status = next
    events.emit('egress:settled')
    clock.advance(forMs)
  }
  return { clock, links, recorded, settle }
}

it('records the egress IP once Pods use it, or the reason why they do not', () => {
  const { recorded, settle } = start()
  settle({ ...working, error: new CarillonError('HOST_REFUSES', 'no nftables here', {}) })
  expect(recorded).toEqual(['Warning no nftables here'])
  settle(working)
  settle(working)
  expect(recorded.slice(1)).toEqual([assigned])
})

it('records no Warning for a new Service that waits for its address and its owner', () => {
  const { recorded, settle } = start()
  settle(withoutAddress, 4000)
  settle(withoutOwner, 5999)
  settle(working, 60_000)
  expect(recorded).toEqual([assigned])
})

it.each([
  [withoutAddress, 'Warning the Service has no address that is announced on layer 2'],
  [withoutOwner, 'Warning no node holds the egress IP, so outbound connections fail'],
])('records a missing address or owner once it has lasted 10 s without a break (%#)', (state, warning) => {
  const { clock, recorded, settle } = start()
  settle(state, 9000)
  settle(working, 500)
  settle(state, 9999)
  expect(recorded).toEqual([assigned])
  clock.advance(1)
  expect(recorded).toEqual([assigned, warning])
})

it('records any other refusal at once', () => {
  const { recorded, settle } = start()
  settle({ pods: [], refused: new Map([['default/mail', 'announcedByBgp']]) })
  expect(recorded).toEqual([expect.stringMatching(/^Warning a BGPAdvertisement/)])
})

it.each([
  ['the writer', 'a', [`Warning ${ebpfEffects.egress}`]],
  ['the node of a Pod', 'b', [`Warning ${ebpfEffects.egress}`]],
  ['no other node', 'c', []],
])('%s records that it has an eBPF data plane', (_, node, expected) => {
  const { links, recorded, settle } = start(node)
  links.push({ name: 'bpfin.cali' } as Link)
  settle(working)
  settle(working)
  expect(recorded).toEqual(expected)
})
