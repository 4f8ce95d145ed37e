import { Keyring } from '@carillon/gossip'
import { describe, expect } from 'vitest'
import { type Cluster, clusterTest, type Node, type NodeOptions } from '../../support/memory/cluster.ts'

const keyring = (): Keyring => new Keyring([new Uint8Array(16).fill(7)])

/** The result of a join, or undefined if the join takes over 100 ms. */
async function join(cluster: Cluster, { gossip }: Node, target: string): Promise<number | undefined> {
  const joined = gossip.join(target)
  await cluster.run(100)
  return Promise.race([joined, undefined])
}

const compatibleOptions: Record<string, () => [NodeOptions, NodeOptions]> = {
  'an empty keyring and no keyring': () => [{ keyring: new Keyring() }, {}],
  'the same label of 255 bytes': () => [{ label: 'l'.repeat(255) }, { label: 'l'.repeat(255) }],
  'IPv6 addresses': () => [{ address: 'fd00::a' }, { address: 'fd00::b' }],
  'no key and an unused key': () => [
    {},
    { keyring: keyring(), verifyIncoming: false, verifyOutgoing: false },
  ],
  'an unused key and optional encryption': () => [
    { keyring: keyring(), verifyIncoming: false, verifyOutgoing: false },
    { keyring: keyring(), verifyIncoming: false },
  ],
  'optional and required encryption': () => [
    { keyring: keyring(), verifyIncoming: false },
    { keyring: keyring() },
  ],
}

describe.each(['lan', 'fast'] as const)('with the %s profile', profile => {
  const options = { profile, join: [] }

  // TCP pings would hide a failure of UDP.
  for (const [title, pair] of Object.entries(compatibleOptions))
    clusterTest(
      `two nodes with ${title} form a stable cluster`,
      { ...options, settings: { disableTcpPings: true } },
      async cluster => {
        const [first, second] = pair()
        const [a, b] = [await cluster.add('a', first), await cluster.add('b', second)]
        expect(await join(cluster, b, a.address)).toBe(1)
        cluster.clearEvents()
        await cluster.run(5000, 50)
        expect(cluster.hasConverged()).toBe(true)
        expect([a.events, b.events]).toEqual([[], []])
      },
    )

  for (const isEncrypted of [false, true])
    clusterTest(
      `only a node with the same label joins, ${isEncrypted ? 'with' : 'without'} encryption`,
      { ...options, ...(isEncrypted && { keyring: keyring() }) },
      async cluster => {
        const seed = await cluster.add('seed', { label: 'blue' })
        for (const [label, joined] of [
          ['blue', 1],
          ['green', 0],
          ['', 0],
        ] as const)
          expect(await join(cluster, await cluster.add(`node-${label}`, { label }), seed.address)).toBe(
            joined,
          )
        expect(cluster.all.map(({ gossip }) => gossip.alive().size)).toEqual([2, 2, 1, 1])
      },
    )

  clusterTest('a label of 256 bytes is rejected', options, async cluster => {
    await expect(cluster.add('a', { label: 'l'.repeat(256) })).rejects.toMatchObject({ code: 'BAD_LABEL' })
  })

  clusterTest('a join target needs a host and a valid port', options, async cluster => {
    const { address } = await cluster.add('a')
    const b = await cluster.add('b', { resolve: async host => (host === 'a.example' ? [address] : []) })
    expect(await join(cluster, b, ':7946')).toBe(0)
    expect(await join(cluster, b, `a.example:${2 ** 16 + 7946}`)).toBe(0)
    expect(await join(cluster, b, 'a/a.example:7946')).toBe(1)
  })

  clusterTest('a join to a silent listener fails after tcpTimeoutMs', options, async cluster => {
    const address = '10.0.1.1'
    const listener = await cluster.network.host('silent', address).listen({ address, port: 7946 })
    listener.accept(stream => stream.on('error', () => {}))
    expect(await join(cluster, await cluster.add('a', { settings: { tcpTimeoutMs: 80 } }), address)).toBe(0)
    expect(
      await join(cluster, await cluster.add('b', { settings: { tcpTimeoutMs: 120 } }), address),
    ).toBeUndefined()
  })

  clusterTest(
    'a join exchanges the initial metadata and the advertised addresses',
    options,
    async cluster => {
      const a = await cluster.add('a', { meta: Uint8Array.of(1) })
      const b = await cluster.add('b', {
        meta: Uint8Array.of(2),
        advertise: { address: '10.0.2.2', port: 8000 },
      })
      expect(await join(cluster, b, `${a.address}:7946`)).toBe(1)
      for (const { gossip } of [a, b])
        expect(gossip.members()).toMatchObject([
          { name: 'a', address: '10.0.0.1:7946', meta: Uint8Array.of(1) },
          { name: 'b', address: '10.0.2.2:8000', meta: Uint8Array.of(2) },
        ])
    },
  )

  clusterTest(
    'a conflict event names the member and the address of the duplicate',
    options,
    async cluster => {
      const a = await cluster.add('a')
      const conflicts = new Set<string>()
      a.gossip.on('member:conflict', ({ name }, other) => conflicts.add(`${name} ${other}`))
      await join(cluster, await cluster.add('duplicate', { name: 'a' }), a.address)
      expect([...conflicts]).toEqual(['a 10.0.0.2:7946'])
    },
  )

  clusterTest(
    'a member receives more broadcasts at once than fit into a compound message',
    { profile },
    async cluster => {
      await cluster.form(2)
      const sent = Array.from({ length: 256 }, (_, i) => i)
      const received: number[] = []
      cluster.node('node-0').gossip.receive(payload => received.push(...payload))
      for (const byte of sent) cluster.node('node-1').gossip.broadcast(Uint8Array.of(byte))
      await cluster.run(1000)
      expect(received.sort((a, b) => a - b)).toEqual(sent)
    },
  )

  clusterTest(
    'both nodes list a leave, and no timer remains after they close',
    { profile },
    async cluster => {
      const nodes = await cluster.form(2)
      await Promise.all([cluster.node('node-0').gossip.leave(), cluster.run(1500)])
      for (const { gossip } of nodes) {
        expect([...gossip.alive()]).toEqual(['node-1'])
        expect(gossip.members()[0]).toMatchObject({ name: 'node-0', liveness: 'left' })
      }
      await Promise.all([...nodes.map(({ gossip }) => gossip.close()), cluster.run(1500)])
      expect(cluster.clock.pending).toBe(0)
    },
  )
})
