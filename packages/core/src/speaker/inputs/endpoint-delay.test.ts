import type { EndpointSlice } from '@carillon/model'
import { protocolVersions } from '@carillon/model/unstable'
import { FakeClock } from '@carillon/runtime/testing'
import { expect, it } from 'vitest'
import { EndpointDelay } from './endpoint-delay.ts'

/** A slice with a ready endpoint on each of these nodes. */
const sliceOn = (name: string, ...nodes: readonly string[]): EndpointSlice => ({
  apiVersion: 'discovery.k8s.io/v1',
  kind: 'EndpointSlice',
  metadata: { namespace: 'default', name, labels: { 'kubernetes.io/service-name': name }, annotations: {} },
  addressType: 'IPv4',
  endpoints: nodes.map(nodeName => ({ addresses: ['10.0.0.1'], conditions: { ready: true }, nodeName })),
})

/** The delay in a cluster with older speakers. `test/memory/speakers/local-rollout.test.ts` covers the current rules. */
function observed() {
  const clock = new FakeClock()
  let changes = 0
  const endpoints = new EndpointDelay(clock, () => {
    changes++
  })
  const nodes = (slices: readonly EndpointSlice[]) =>
    endpoints
      .update(slices, protocolVersions.terminatingEndpoints)
      .map(slice => slice.endpoints.map(({ nodeName }) => nodeName).join())
  return { clock, nodes, changes: () => changes }
}

it('hides the first endpoint of a node until kube-proxy has programmed it', () => {
  const { clock, nodes, changes } = observed()
  expect(nodes([sliceOn('web', 'n1', 'n3')])).toEqual(['n1,n3'])
  const slices = [sliceOn('web', 'n1', 'n2', 'n3')]
  expect(nodes(slices)).toEqual(['n1,n3'])
  clock.advance(1999)
  expect(nodes(slices)).toEqual(['n1,n3'])
  expect(changes()).toBe(0)
  clock.advance(1)
  expect(changes()).toBe(1)
  expect(nodes(slices)).toEqual(['n1,n2,n3'])
})

it('counts a new endpoint immediately if no other endpoint is serving', () => {
  const { nodes } = observed()
  expect(nodes([sliceOn('web')])).toEqual([''])
  expect(nodes([sliceOn('web', 'n1')])).toEqual(['n1'])
  expect(nodes([sliceOn('web', 'n2')])).toEqual(['n2'])
  const { nodes: others } = observed()
  others([sliceOn('web', 'n1')])
  expect(others([sliceOn('web', 'n1', 'n2')])).toEqual(['n1'])
  expect(others([sliceOn('web', 'n2')])).toEqual(['n2'])
})

it('does not delay initial endpoints, new Services, or nodes that already had an endpoint', () => {
  const { nodes } = observed()
  expect(nodes([sliceOn('web', 'n1', 'n2')])).toEqual(['n1,n2'])
  expect(nodes([sliceOn('web', 'n1', 'n2'), sliceOn('mail', 'n1', 'n3')])).toEqual(['n1,n2', 'n1,n3'])
  expect(nodes([sliceOn('web', 'n1', 'n2'), sliceOn('mail', 'n3')])).toEqual(['n1,n2', 'n3'])
})

it('does not keep a VIP on a terminating endpoint, unless an older speaker would', () => {
  const rolled = (rules: number) => {
    const delay = new EndpointDelay(new FakeClock(), () => {})
    delay.update([sliceOn('web', 'n1')], rules)
    const slice = sliceOn('web', 'n1', 'n2')
    const conditions = { ready: false, serving: true }
    const endpoints = slice.endpoints.map((endpoint, i) => (i === 0 ? { ...endpoint, conditions } : endpoint))
    return delay.update([{ ...slice, endpoints }], rules)[0]?.endpoints.map(({ nodeName }) => nodeName)
  }
  expect([rolled(8), rolled(9)]).toEqual([['n1'], ['n1', 'n2']])
})

it('marks new endpoints only while all speakers do', () => {
  const delay = new EndpointDelay(new FakeClock(), () => {})
  const slices = [sliceOn('web', 'n1', 'n2')]
  delay.update([sliceOn('web', 'n1')], 10)
  expect(delay.update(slices, 10)[0]?.endpoints.map(endpoint => 'isNew' in endpoint)).toEqual([false, true])
  expect(delay.update(slices, 9)).toBe(slices)
})
