import { describe, expect, it } from 'vitest'
import type { Node } from '../resources/node.ts'
import { healthyNodes } from './healthy-nodes.ts'

const node = (name: string, ready?: string, taint?: string): Node => ({
  apiVersion: 'v1',
  kind: 'Node',
  metadata: { name, labels: {}, annotations: {} },
  spec: {
    unschedulable: false,
    taints: taint === undefined ? [] : [{ key: taint, effect: 'NoExecute' }],
  },
  status: { conditions: ready === undefined ? [] : [{ type: 'Ready', status: ready }], addresses: [] },
})

describe('healthyNodes', () => {
  it('excludes a node whose Ready condition is False or Unknown', () => {
    const nodes = [node('a', 'True'), node('b', 'False'), node('c', 'Unknown')]
    expect([...healthyNodes(nodes)]).toEqual(['a'])
  })

  it('excludes a node that is tainted as out of service, even if it is Ready', () => {
    const nodes = [node('a', 'True', 'node.kubernetes.io/out-of-service'), node('b', 'True', 'dedicated')]
    expect([...healthyNodes(nodes)]).toEqual(['b'])
  })

  it('includes a node without conditions', () => {
    expect([...healthyNodes([node('a'), node('b', 'False')])]).toEqual(['a'])
  })

  it('includes all nodes if none is Ready', () => {
    expect([...healthyNodes([node('a', 'Unknown'), node('b', 'Unknown')])]).toEqual(['a', 'b'])
  })
})
