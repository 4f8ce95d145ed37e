import { expect } from 'vitest'
import { type Cluster, clusterTest } from '../../support/memory/cluster.ts'

const bytes = (text: string): Uint8Array => new TextEncoder().encode(text)
const text = (payload: Uint8Array): string => new TextDecoder().decode(payload)

/** The messages that each application received. */
function inboxes(cluster: Cluster): Map<string, string[]> {
  const boxes = new Map<string, string[]>()
  for (const { name, gossip } of cluster.all) {
    const box: string[] = []
    boxes.set(name, box)
    gossip.on('user:message', payload => box.push(text(payload)))
  }
  return boxes
}

clusterTest('a broadcast reaches the application on every other member', {}, async cluster => {
  await cluster.form(10)
  const boxes = inboxes(cluster)
  cluster.node('node-3').gossip.broadcast(bytes('hello'))
  await cluster.run(3000)
  for (const [name, box] of boxes)
    if (name !== 'node-3') expect([name, box.includes('hello')]).toEqual([name, true])
})

clusterTest(
  'a direct message reaches only its recipient, over UDP or reliably over TCP',
  {},
  async cluster => {
    await cluster.form(3)
    const boxes = inboxes(cluster)
    const { gossip } = cluster.node('node-0')
    const quick = gossip.tell('node-1', bytes('quick'))
    const sure = gossip.tell('node-2', bytes('sure'), { reliable: true })
    const nobody = gossip.tell('stranger', bytes('lost'))
    await cluster.run(1000)
    expect([await quick, await sure, await nobody]).toEqual([true, true, false])
    expect([...boxes.values()]).toEqual([[], ['quick'], ['sure']])
  },
)

clusterTest('push/pull merges application state in both directions', {}, async cluster => {
  const merged = new Map<string, string[]>()
  for (const name of ['a', 'b']) {
    merged.set(name, [])
    await cluster.add(name, {
      delegate: {
        localState: join => bytes(`${name} is here${join ? ' and joins' : ''}`),
        mergeRemoteState: (state, join) => merged.get(name)?.push(`${text(state)} ${join}`),
      },
    })
  }
  await cluster.run(1000)
  expect(merged.get('a')?.[0]).toBe('b is here and joins true')
  expect(merged.get('b')?.[0]).toBe('a is here and joins true')
  await cluster.run(61_000)
  expect(merged.get('a')).toContain('b is here false')
})

clusterTest('a metadata update reaches every member once', {}, async cluster => {
  await cluster.form(5, { meta: bytes('v1') })
  cluster.node('node-2').gossip.publish(bytes('v2'))
  await cluster.until('all members have the new metadata', 5000, () =>
    cluster.all.every(({ gossip }) => text(gossip.members()[2]?.meta ?? bytes('')) === 'v2'),
  )
  const others = cluster.all.filter(({ name }) => name !== 'node-2')
  for (const { events } of others) expect(events.filter(({ type }) => type === 'update')).toHaveLength(1)
})

clusterTest('a listener that throws does not disrupt failure detection', {}, async cluster => {
  await cluster.form(3)
  for (const { gossip } of cluster.all)
    gossip.on('membership:changed', () => {
      throw new Error('listener failure')
    })
  await cluster.kill(cluster.node('node-2'))
  await cluster.until('the failure is detected', 2000, () => cluster.hasConverged())
})
