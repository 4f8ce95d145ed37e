// What Carillon relies on in the kernel and the addon. The same checks run on Linux and on a simulated machine.
import assert from 'node:assert/strict'
import type { Clock, Network } from '@carillon/core'
import type { Datagrams, Heartbeats } from '@carillon/runtime'
import { familyOf } from '@carillon/runtime'
import { type InterfaceVipKernel, type Loopback, RunQueueDelay } from '@carillon/runtime/unstable'

export interface PlatformUnderTest {
  readonly network: Network
  readonly clock: Clock
  readonly address: string
  readonly loopback: Loopback
  /** The host has `eth0`, in the subnets 198.51.100.0/24 and 2001:db8:1::/64. */
  readonly interfaceVips: InterfaceVipKernel
  /** Whether the host takes packets for the address as its own. */
  accepts(address: string): boolean
  /** Whether a neighbour on `eth0` gets an ARP or NDP reply for the address. */
  isResolved(address: string): Promise<boolean>
  readonly schedstat: (() => string) | undefined
  sleep(ms: number): Promise<void>
  /** Blocks the event loop, without using a CPU, until the condition holds. */
  blockUntil(condition: () => boolean): Promise<void>
  /** Runs this thread for a second while other processes compete for its CPU. */
  compete(): Promise<void>
}

const heartbeat = new TextEncoder().encode('heartbeat')
const between = ({ local }: Datagrams, silenceMs: number): Heartbeats => ({
  intervalMs: 10,
  dueMs: 0,
  bytes: heartbeat,
  to: [local],
  from: [{ at: local, bytes: heartbeat, heardMs: 0 }],
  silenceMs,
  lateMs: 10_000,
})

async function until(
  { sleep }: PlatformUnderTest,
  condition: () => boolean | Promise<boolean>,
): Promise<void> {
  for (let ms = 0; !(await condition()); ms += 20) {
    assert.ok(ms < 20_000, `timed out waiting for ${condition}`)
    await sleep(20)
  }
}

/** Two sockets that exchange heartbeats. */
async function exchange({ network, address }: PlatformUnderTest, silenceMs = 1000) {
  const [own, peer] = [
    await network.datagrams({ address, port: 0 }),
    await network.datagrams({ address, port: 0 }),
  ]
  const events: string[] = []
  own.receive((_, bytes) => events.push(new TextDecoder().decode(bytes)))
  peer.receive(() => {})
  const near = own.heartbeats?.(between(peer, silenceMs), () => events.push('ended'))
  const far = peer.heartbeats?.(between(own, 10_000), () => {})
  assert.ok(near && far)
  return {
    near,
    far,
    events,
    heard: () => near.seen().heard[0]?.count ?? 0,
    sendNews: () => peer.send(own.local, new TextEncoder().encode('news')),
    async [Symbol.asyncDispose]() {
      for (const socket of [own, peer]) await socket[Symbol.asyncDispose]()
    },
  }
}

export const platformContract: Readonly<Record<string, (platform: PlatformUnderTest) => Promise<void>>> = {
  async 'heartbeats are counted, other datagrams are delivered, and silence ends the heartbeats'(platform) {
    await using pair = await exchange(platform)
    await until(platform, () => pair.heard() > 2)
    pair.sendNews()
    pair.far.stop()
    await until(platform, () => pair.events.length > 1)
    assert.deepEqual(pair.events, ['news', 'ended'])
  },

  async 'heartbeats outlast a blocked event loop, until another datagram has waited for a second'(platform) {
    await using pair = await exchange(platform)
    let sentAt = Number.POSITIVE_INFINITY
    await platform.blockUntil(() => {
      if (pair.heard() > 10 && sentAt > platform.clock.now()) {
        sentAt = platform.clock.now()
        pair.sendNews()
      }
      return pair.near.seen().ranMs > 1500
    })
    assert.ok(platform.clock.now() - sentAt > 2000)
    await until(platform, () => pair.events.includes('ended') && pair.events.includes('news'))
  },

  async 'heartbeats continue after a peer falls silent, until the event loop takes over'(platform) {
    await using pair = await exchange(platform, 1)
    pair.far.stop()
    await platform.blockUntil(() => pair.near.seen().sent >= 5)
    await until(platform, () => pair.events.includes('ended'))
  },

  async 'lo lists marked addresses, and refuses to add or remove an address twice'({ loopback }) {
    const codes = async (...changes: Parameters<Loopback['change']>[0]) =>
      (await loopback.change(changes)).map(error => error?.code)
    for (const address of ['192.0.2.1', '2001:db8::1']) {
      const [add, remove] = [
        { add: true, address, metric: 7 },
        { add: false, address },
      ]
      assert.deepEqual(await codes(add, add, { ...add, replace: true }), [undefined, 'EEXIST', undefined])
      assert.deepEqual(await loopback.list(), [{ address, metric: 7 }])
      assert.deepEqual(await codes(remove, remove, { add: true, address }), [
        undefined,
        'EADDRNOTAVAIL',
        undefined,
      ])
      assert.deepEqual(await loopback.list(), [])
    }
  },

  async 'an address on lo expires after its lifetime'(platform) {
    const { loopback } = platform
    await loopback.change([{ add: true, address: '192.0.2.2', metric: 7, lifetimeSeconds: 2 }])
    assert.equal((await loopback.list()).length, 1)
    await until(platform, async () => (await loopback.list()).length === 0)
  },

  async 'local routes are listed, and expire with their anchor'(platform) {
    const routes = platform.loopback.routes(7)
    const [add, remove] = [true, false].map(isAdded => ({ add: isAdded, address: '192.0.2.3' }))
    assert.ok(add && remove)
    assert.deepEqual([await routes.anchor(2), await routes.anchor(2)], [true, false])
    assert.deepEqual(await routes.change([add, remove, remove, add, add]), Array(5).fill(undefined))
    assert.deepEqual(await platform.loopback.routes(7).list(), ['192.0.2.3'])
    await until(platform, async () => (await routes.list()).length === 0)
    assert.equal(await routes.anchor(2), true)
    await routes.remove()
  },

  async 'an address on another interface is accepted, and answered unless the filter lists it there'(
    platform,
  ) {
    const { interfaceVips: kernel, accepts, isResolved } = platform
    for (const prefix of ['198.51.100.', '2001:db8:1::']) {
      const vip = { address: `${prefix}10`, interface: 'eth0' }
      const other = { address: `${prefix}11`, interface: 'eth0' }
      const family = familyOf(vip.address)
      assert.equal(accepts(vip.address), false)

      await kernel.setReplyFilter([vip, { ...other, interface: 'eth1' }], family)
      for (const each of [vip, other]) await kernel.setAddress(each, true)
      assert.equal(await isResolved(other.address), true)
      assert.deepEqual([accepts(vip.address), await isResolved(vip.address)], [true, false])

      await kernel.setReplyFilter([], family)
      assert.equal(await isResolved(vip.address), true)
      for (const each of [vip, other]) await kernel.setAddress(each, false)
      assert.equal(accepts(vip.address), false)
    }
  },

  async 'the reply filter outlasts its address, and expires two minutes after it was written'(platform) {
    const { interfaceVips: kernel, accepts, isResolved, clock, sleep } = platform
    const vip = { address: '198.51.100.12', interface: 'eth0' }
    const startedAt = clock.now()
    await kernel.setReplyFilter([vip], 4)
    await kernel.setAddress(vip, true)
    while (accepts(vip.address)) assert.equal(await isResolved(vip.address), false)

    // A filter with enough time left is not written again. Otherwise, it would outlast the last wait below.
    await sleep(startedAt + 60_000 - clock.now())
    await kernel.setReplyFilter([vip], 4)

    await sleep(startedAt + 110_000 - clock.now())
    await kernel.setAddress(vip, true)
    assert.equal(await isResolved(vip.address), false)

    await sleep(startedAt + 120_000 - clock.now())
    await until(platform, async () => {
      await kernel.setAddress(vip, true)
      return isResolved(vip.address)
    })
  },

  async 'the ARP settings are written only if they differ'({ loopback: { arp } }) {
    const settings = { ignore: (arp.read().ignore + 1) % 2, announce: 2 }
    assert.deepEqual(
      [await arp.write(settings), await arp.write(settings), arp.read()],
      [true, false, settings],
    )
  },

  async 'the run-queue delay counts the wait for a CPU, and not a blocked thread'({
    clock,
    schedstat,
    blockUntil,
    compete,
  }) {
    const totalMs = (): number => new RunQueueDelay(clock, schedstat).totalMs
    const [before, until] = [totalMs(), clock.now() + 1000]
    await blockUntil(() => clock.now() > until)
    const blocked = totalMs()
    await compete()
    assert.ok(blocked - before < 500 && totalMs() - blocked > 500, `${[before, blocked, totalMs()]}`)
  },
}
