import { writeFileSync } from 'node:fs'
import { arp, ndp } from '@carillon/arp'
import { type Announcer, announcerContext } from '@carillon/core'
import type { Neighbour } from '@carillon/runtime'
import { type SystemNetwork, systemNetwork } from '@carillon/sockets'
import { afterEach, beforeEach, expect, test } from 'vitest'
import { eventually } from '../../support/eventually.ts'
import { Namespace, ready } from '../../support/lab/namespace.ts'
import { describeLab } from '../../support/lab/needs.ts'

describeLab('neighbour resolution after a link returns', [], () => {
  let bridge: Namespace
  let node: Namespace
  let host: Namespace
  let network: SystemNetwork

  /** Connects a namespace to the switch. Its kernel repeats a neighbour solicitation only after a minute. */
  const join = (namespace: Namespace, port: string, ...addresses: readonly string[]): void => {
    namespace.ip('link', 'add', 'eth0', 'type', 'veth', 'peer', 'name', port, 'netns', bridge.name)
    for (const address of addresses)
      namespace.ip('address', 'add', address, 'dev', 'eth0', ...(address.includes(':') ? ['nodad'] : []))
    namespace.inside(() => {
      for (const family of ['ipv4', 'ipv6'])
        writeFileSync(`/proc/sys/net/${family}/neigh/eth0/retrans_time_ms`, '60000')
      writeFileSync('/proc/sys/net/ipv6/conf/eth0/accept_dad', '0')
    })
    bridge.ip('link', 'set', port, 'master', 'br0', 'up')
    namespace.ip('link', 'set', 'eth0', 'up')
  }

  const stateOf = (from: Namespace, address: string): Promise<Neighbour['state'] | undefined> =>
    from
      .inside(() => systemNetwork().neighbours())
      .then(neighbours => neighbours.find(neighbour => neighbour.address === address)?.state)

  const found = (from: Namespace, address: string): Promise<true> =>
    eventually(
      `${address} to be resolved`,
      async () => {
        const state = await stateOf(from, address)
        return state === 'reachable' || state === 'stale' || state === 'delay' ? true : undefined
      },
      // The fallback is the kernel's next solicitation, after 60 s.
      { withinMs: 20_000 },
    )

  /** Sends a datagram, so that the kernel of a namespace starts to resolve the address. */
  const send = async (from: Namespace, address: string): Promise<void> => {
    const any = address.includes(':') ? '::' : '0.0.0.0'
    await using socket = await from.inside(() => systemNetwork().datagrams({ address: any, port: 0 }))
    socket.send({ address, port: 9 }, Uint8Array.of(0))
  }

  /** Takes the node's link down, starts a neighbour resolution for each pair, and brings the link up again. */
  const cut = async (...lookups: readonly (readonly [Namespace, string])[]): Promise<void> => {
    bridge.ip('link', 'set', 'node', 'down')
    await eventually(
      'the node to lose its carrier',
      () => node.ip('-o', 'link', 'show', 'eth0').includes('NO-CARRIER') || undefined,
    )
    for (const namespace of [node, host]) namespace.ip('neighbour', 'flush', 'dev', 'eth0')
    for (const [namespace, address] of lookups) {
      await send(namespace, address)
      expect(await stateOf(namespace, address)).toBe('incomplete')
    }
    bridge.ip('link', 'set', 'node', 'up')
    await ready(node)
  }

  const prepare = async (make: typeof arp): Promise<void> => {
    const announcer: Announcer = make()(announcerContext({ node: 'node', network }))
    try {
      await node.inside(() => announcer.start())
      await announcer.prepare?.()
    } finally {
      await announcer[Symbol.asyncDispose]()
    }
  }

  beforeEach(async () => {
    bridge = new Namespace('switch')
    node = new Namespace('node')
    host = new Namespace('host')
    bridge.ip('link', 'add', 'br0', 'type', 'bridge', 'mcast_snooping', '0')
    bridge.ip('link', 'set', 'br0', 'up')
    join(node, 'node', '10.0.0.1/24', 'fd00::1/64')
    join(host, 'host', '10.0.0.2/24', 'fd00::2/64')
    await ready(node)
    network = systemNetwork()
    node.enter()
  })

  afterEach(() => {
    node.leave()
    for (const namespace of [node, host, bridge]) namespace.remove()
  })

  test.for([
    ['10.0.0.2', arp],
    ['fd00::2', ndp],
  ] as const)(
    'resolves %s at once, without waiting for an unreachable neighbour',
    async ([address, make]) => {
      const dead = address.replace(/2$/, '3')
      await cut([node, address], [node, dead])
      await prepare(make)
      expect(await stateOf(node, address)).toBe('reachable')
      expect(await stateOf(node, dead)).toBe('incomplete')
    },
  )

  test.for(['10.0.0.2', 'fd00::2'])(
    'the kernel resolves %s by itself if the entry is FAILED',
    async address => {
      node.ip('neighbour', 'replace', address, 'dev', 'eth0', 'nud', 'failed')
      expect(await stateOf(node, address)).toBe('failed')
      await send(node, address)
      await found(node, address)
    },
  )

  test('lets IPv6 neighbours resolve the node before they repeat their solicitation', async () => {
    await cut([host, 'fd00::1'])
    await prepare(ndp)
    await found(host, 'fd00::1')
  })
})
