import { describe, expect, it } from 'vitest'
import { BucketTables } from './buckets/bucket-table.ts'
import type { DsrPort } from './dsr-services.ts'
import { withoutFailedNodes } from './failed-nodes.ts'
import type { DetourRules } from './rules/detour-rules.ts'
import type { VipRouting } from './rules/vip-rules.ts'

const tables = new BucketTables()

/** A VIP with a TCP and a UDP port, and one Pod for each letter of `nodes`. */
function routing(nodes: string, firstSlot: number): VipRouting {
  const table = tables.of(new Map([...nodes].map(node => [node, nodes.split(node).length - 1])))
  const ports = ['tcp', 'udp'].map(protocol => ({
    port: { key: protocol, protocol, seed: 1 } as DsrPort,
    table,
    detours: { firstSlot } as DetourRules,
    pods: [],
  }))
  return { address: '192.0.2.1', relay: nodes[0], proven: [], ports }
}

describe('withoutFailedNodes', () => {
  const before = routing('abc', 1024)

  it('switches the table of a TCP port and the relay, and keeps the detours and the UDP port', () => {
    const now = routing('bc', 2048)
    const switched = withoutFailedNodes(before, now, ['a'])
    const { relay, ports: [tcp, udp] = [] } = switched ?? {}
    expect([relay, tcp?.table, tcp?.detours.firstSlot]).toEqual(['b', now.ports[0]?.table, 1024])
    expect(udp).toBe(before.ports[1])
  })

  it('also switches if a Pod is added at the same time', () => {
    const now = routing('bcc', 2048)
    const switched = withoutFailedNodes(before, now, ['a'])
    expect(switched?.ports[0]?.table).toBe(now.ports[0]?.table)
  })

  it.each([
    ['a healthy node loses its Pod', 'bc', ['d']],
    ['the table is unchanged', 'abc', ['a']],
  ])('switches nothing if %s', (_, nodes, failed) => {
    expect(withoutFailedNodes(before, routing(nodes, 2048), failed)).toBeUndefined()
  })
})
