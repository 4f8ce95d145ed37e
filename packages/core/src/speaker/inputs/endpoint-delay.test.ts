import type { EndpointSlice } from '@carillon/model'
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

/** `nodes` returns the nodes of each slice, with `*` for a new endpoint. */
function observed() {
  const clock = new FakeClock()
  let changes = 0
  const endpoints = new EndpointDelay(clock, () => {
    changes++
  })
  const nodes = (slices: readonly EndpointSlice[]) =>
    endpoints
      .update(slices)
      .map(slice => slice.endpoints.map(each => `${each.nodeName}${'isNew' in each ? '*' : ''}`).join())
  return { clock, nodes, changes: () => changes }
}

it('marks the first endpoint of a node as new until kube-proxy has programmed it', () => {
  const { clock, nodes, changes } = observed()
  expect(nodes([sliceOn('web', 'n1', 'n3')])).toEqual(['n1,n3'])
  const slices = [sliceOn('web', 'n1', 'n2', 'n3')]
  expect(nodes(slices)).toEqual(['n1,n2*,n3'])
  clock.advance(1999)
  expect(nodes(slices)).toEqual(['n1,n2*,n3'])
  expect(changes()).toBe(0)
  clock.advance(1)
  expect(changes()).toBe(1)
  expect(nodes(slices)).toEqual(['n1,n2,n3'])
})

it('keeps a new endpoint in its slice if no other endpoint is serving', () => {
  const { nodes } = observed()
  expect(nodes([sliceOn('web')])).toEqual([''])
  expect(nodes([sliceOn('web', 'n1')])).toEqual(['n1*'])
  expect(nodes([sliceOn('web', 'n2')])).toEqual(['n2*'])
})

it('does not delay initial endpoints, new Services, or nodes that already had an endpoint', () => {
  const { nodes } = observed()
  expect(nodes([sliceOn('web', 'n1', 'n2')])).toEqual(['n1,n2'])
  expect(nodes([sliceOn('web', 'n1', 'n2'), sliceOn('mail', 'n1', 'n3')])).toEqual(['n1,n2', 'n1,n3'])
  expect(nodes([sliceOn('web', 'n1', 'n2'), sliceOn('mail', 'n3')])).toEqual(['n1,n2', 'n3'])
})
