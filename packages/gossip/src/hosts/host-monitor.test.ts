import { type Endpoint, formatAddress, type Network, silentLogger } from '@carillon/runtime'
import { FakeClock, MemoryNetwork, seededRandom } from '@carillon/runtime/testing'
import { afterEach, expect, it, vi } from 'vitest'
import { Gossip } from '../gossip.ts'
import { Keyring } from '../keys/keyring.ts'
import type { ProfileName } from '../profile.ts'
import { decodePacket, encodeMessage, encodePacket, NO_BYTES, type PacketMessage } from '../wire/index.ts'
import { HostMonitor, type HostMonitorOptions } from './host-monitor.ts'

const open: AsyncDisposable[] = []
afterEach(async () => {
  for (const one of open.splice(0).reverse()) await one[Symbol.asyncDispose]()
})

const port = 7946
const addressOf = (name: string): string => `10.0.0.${name.slice(1)}`
const wire = { keys: new Keyring([new Uint8Array(32)]) }

/** Answers and relays pings: a cheap stand-in for `Gossip`. */
async function answer(host: Network, address: string): Promise<AsyncDisposable> {
  const socket = await host.datagrams({ address, port })
  const relayed = new Map<number, { readonly to: Endpoint; readonly seqNo: number }>()
  const send = (to: Endpoint, message: PacketMessage): void =>
    socket.send(to, encodePacket([encodeMessage(message)], wire))
  const ack = (seqNo: number): PacketMessage => ({ type: 'ack', seqNo, payload: NO_BYTES })
  socket.receive((from, bytes) => {
    for (const message of decodePacket(bytes, wire).messages) {
      if (message.type === 'ping') send(from, ack(message.seqNo))
      else if (message.type === 'indirectPing') {
        const { target, port, ...ping } = message
        const seqNo = relayed.size + 1
        relayed.set(seqNo, { to: from, seqNo: message.seqNo })
        send({ address: formatAddress(target), port }, { ...ping, type: 'ping', seqNo })
      } else if (message.type === 'ack') {
        const asked = relayed.get(message.seqNo)
        if (asked) send(asked.to, ack(asked.seqNo))
      }
    }
  })
  return socket
}

/** Hosts n1, n2 and so on with a speaker each, and a monitor on a host of its own. */
class Cluster {
  readonly clock: FakeClock
  readonly random: () => number
  readonly network: MemoryNetwork
  readonly speakers = new Map<string, AsyncDisposable>()
  readonly hosts = new Map<string, Network>()
  /** The monitor's reports, with timestamps. */
  readonly seen: [number, readonly string[]][] = []
  readonly monitor: HostMonitor

  private constructor(clock: FakeClock, random: () => number, network: MemoryNetwork, monitor: HostMonitor) {
    this.clock = clock
    this.random = random
    this.network = network
    this.monitor = monitor
  }

  static async begin(
    size: number,
    speakers: 'real' | 'simple' = 'simple',
    isConnected?: (clock: FakeClock) => Promise<boolean>,
    { profile = 'fast', ...more }: { readonly profile?: ProfileName } & Partial<HostMonitorOptions> = {},
  ): Promise<Cluster> {
    const clock = new FakeClock()
    const random = seededRandom(1)
    const network = new MemoryNetwork({ clock, random })
    network.setDefaultPath({ delayMs: 0.5 })
    const keyring = wire.keys
    const monitor = await HostMonitor.open({
      network: network.host('pod', '10.1.0.1'),
      clock,
      random,
      keyring,
      ...more,
      ...(isConnected && { isConnected: () => isConnected(clock) }),
    })
    open.push(monitor)
    const cluster = new Cluster(clock, random, network, monitor)
    const names = Array.from({ length: size }, (_, i) => `n${i + 1}`)
    for (const name of names) {
      const address = addressOf(name)
      const host = network.host(name, address)
      const options = {
        name,
        network: host,
        bind: { address, port },
        clock,
        random,
        keyring,
        profile,
        join: ['10.0.0.1'],
      }
      const speaker = await (speakers === 'real'
        ? Gossip.create({ log: silentLogger, ...options })
        : answer(host, address))
      cluster.speakers.set(name, speaker)
      cluster.hosts.set(name, host)
      open.push(speaker)
    }
    monitor.events.on('hosts:changed', () => cluster.seen.push([clock.now(), [...monitor.dead()]]))
    cluster.follow(names)
    await clock.advanceAsync(3000)
    expect([...monitor.known()]).toEqual(names)
    return cluster
  }

  follow(names: readonly string[]): void {
    this.monitor.follow(names.map(name => ({ name, at: { address: addressOf(name), port } })))
  }

  /** Kills the speaker without a leave message. Its host stays up. */
  async kill(name: string): Promise<void> {
    await this.speakers.get(name)?.[Symbol.asyncDispose]()
  }
}

it('declares a disconnected host dead within 0.3 s, and alive once it responds', async () => {
  const { clock, network, monitor, seen } = await Cluster.begin(3, 'real')
  for (let offset = 0; offset < 100; offset += 20) {
    await clock.advanceAsync(1000 + offset)
    seen.length = 0
    const cutAt = clock.now()
    network.partition(['n3'])
    await clock.advanceAsync(1000)
    expect([...monitor.dead()]).toEqual(['n3'])
    expect(seen.length).toBe(1)
    expect((seen[0]?.[0] ?? 0) - cutAt).toBeLessThan(300)
    network.heal()
    await clock.advanceAsync(150)
    expect([...monitor.dead()]).toEqual([])
  }
})

it.each([100, 300, 1000, 5000])(
  'declares one of two hosts dead again within 0.4 s if it fails %i ms after it recovered',
  async upMs => {
    const { clock, network, monitor } = await Cluster.begin(2, 'real')
    network.partition(['n2'])
    await clock.advanceAsync(1000)
    network.heal()
    await clock.advanceAsync(upMs)
    expect([...monitor.dead()]).toEqual([])
    network.partition(['n2'])
    await clock.advanceAsync(400)
    expect([...monitor.dead()]).toEqual(['n2'])
  },
)

it.each([
  ['real', { profile: 'lan' }, 5000],
  ['real', { profile: 'wan', fallbackProfile: 'lan' }, 35_000],
  ['real', { profile: 'fast', fallbackProfile: 'lan' }, 100],
  ['simple', { fallbackProfile: 'lan' }, 5000],
] as const)('with %s speakers and %j, tolerates %i ms of silence', async (speakers, options, ms) => {
  const { clock, network, monitor, seen } = await Cluster.begin(3, speakers, undefined, options)
  network.partition(['n3'])
  await clock.advanceAsync(ms - 100)
  network.heal()
  await clock.advanceAsync(3000)
  network.partition(['n3'])
  await clock.advanceAsync(ms)
  expect(seen).toEqual([])
  await clock.advanceAsync(300)
  expect([...monitor.dead()]).toEqual(['n3'])
})

it('pings each speaker every ten seconds while all hosts are stable', async () => {
  const { clock, network } = await Cluster.begin(3, 'real')
  const sent = vi.spyOn(network, 'carry')
  await clock.advanceAsync(20_000)
  expect(sent.mock.calls.filter(([from]) => from === 'pod')).toHaveLength(6)
  network.partition(['n3'])
  await clock.advanceAsync(1000)
  network.heal()
  await clock.advanceAsync(15_000)
  sent.mockClear()
  await clock.advanceAsync(20_000)
  expect(sent.mock.calls.filter(([from]) => from === 'pod')).toHaveLength(6)
})

it('reports a rebooted host as up before its speaker has started', async () => {
  const cluster = await Cluster.begin(3)
  const { clock, network, monitor, seen } = cluster
  await cluster.kill('n3')
  network.partition(['n3'])
  await clock.advanceAsync(1000)
  expect([[...monitor.dead()], [...monitor.speaking()]]).toEqual([['n3'], ['n1', 'n2']])
  network.heal()
  await clock.advanceAsync(2000)
  expect([[...monitor.dead()], [...monitor.speaking()]]).toEqual([[], ['n1', 'n2']])
  seen.length = 0
  open.push(await answer(cluster.hosts.get('n3') as Network, addressOf('n3')))
  await clock.advanceAsync(2000)
  expect([...monitor.speaking()]).toEqual(['n1', 'n2', 'n3'])
  expect(seen).toHaveLength(1)
})

it('declares a host with a killed speaker dead only when it also loses its network', async () => {
  const cluster = await Cluster.begin(3)
  const { clock, network, monitor, seen } = cluster
  await cluster.kill('n3')
  await clock.advanceAsync(20_000)
  expect(seen).toEqual([])
  network.partition(['n3'])
  await clock.advanceAsync(1300)
  expect([...monitor.dead()]).toEqual(['n3'])
})

it('can declare one of two hosts dead', async () => {
  const { clock, network, monitor } = await Cluster.begin(2)
  network.partition(['n2'])
  await clock.advanceAsync(300)
  expect([...monitor.dead()]).toEqual(['n2'])
})

it.each([10, 100])(
  'declares one of two hosts dead when the API server responds after %i ms',
  async answerMs => {
    const answers = (clock: FakeClock): Promise<boolean> =>
      new Promise(resolve => void clock.after(answerMs, () => resolve(true)))
    const { clock, network, monitor } = await Cluster.begin(2, 'simple', answers)
    network.partition(['n2'])
    await clock.advanceAsync(200 + 2 * answerMs)
    expect([...monitor.dead()]).toEqual(['n2'])
  },
)

it('does not declare the other of two hosts dead after a reconnect, even if the API server responds first', async () => {
  let isConnected = false
  const { clock, network, seen } = await Cluster.begin(2, 'simple', async () => isConnected)
  for (const seconds of [1, 5, 40]) {
    network.partition(['n2'])
    await clock.advanceAsync(seconds * 1000)
    isConnected = true
    await clock.advanceAsync(900)
    network.heal()
    await clock.advanceAsync(1000)
    isConnected = false
  }
  expect(seen).toEqual([])
})

it('declares no host dead while a majority is silent', async () => {
  const { clock, network, monitor, seen } = await Cluster.begin(5)
  network.partition(['n3'])
  await clock.advanceAsync(40)
  network.partition(['n4', 'n5'])
  await clock.advanceAsync(20_000)
  expect(seen).toEqual([])
  expect([...monitor.silent()]).toEqual(['n3', 'n4', 'n5'])
  network.heal()
  network.partition(['n3'])
  await clock.advanceAsync(300)
  expect([...monitor.dead()]).toEqual(['n3'])
})

it('declares no host dead while the monitor is cut off', async () => {
  const { clock, network, seen } = await Cluster.begin(3)
  network.partition(['pod'])
  await clock.advanceAsync(20_000)
  expect(seen).toEqual([])
})

it('waits for hosts that respond slightly later after the monitor reconnects', async () => {
  const { clock, network, monitor, seen } = await Cluster.begin(3)
  for (const seconds of [1, 5, 40]) {
    network.partition(['pod', 'n1'])
    await clock.advanceAsync(seconds * 1000)
    network.heal()
    network.partition(['n3'])
    await clock.advanceAsync(100)
    network.heal()
    await clock.advanceAsync(1000)
    expect([...monitor.silent()]).toEqual([])
  }
  expect(seen).toEqual([])
})

it('does not declare a host dead that is reachable through relays', async () => {
  const { clock, network, seen } = await Cluster.begin(3)
  network.path('pod', 'n3', { cut: true })
  network.path('n3', 'pod', { cut: true })
  await clock.advanceAsync(20_000)
  expect(seen).toEqual([])
})

it('declares no host dead after a process stall', async () => {
  const { clock, seen } = await Cluster.begin(3)
  for (let ms = 10; ms < 3000; ms *= 1.5) {
    clock.freeze(ms)
    await clock.advanceAsync(300)
  }
  expect(seen).toEqual([])
})

it('declares no host dead under packet loss', async () => {
  const { clock, network, seen } = await Cluster.begin(5)
  network.setDefaultPath({ loss: 0.1, jitterMs: 10 })
  await clock.advanceAsync(30_000)
  expect(seen).toEqual([])
})

it('forgets the state of a host that is removed from the list', async () => {
  const cluster = await Cluster.begin(3)
  const { clock, network, monitor } = cluster
  network.partition(['n3'])
  await clock.advanceAsync(300)
  cluster.follow(['n1', 'n2'])
  expect([...monitor.dead()]).toEqual([])
  cluster.follow(['n1', 'n2', 'n3'])
  await clock.advanceAsync(5000)
  expect([...monitor.dead()]).toEqual([])
})

it('detects a failure among 100 hosts within half a second', async () => {
  const { clock, network, monitor } = await Cluster.begin(100)
  network.partition(['n77'])
  await clock.advanceAsync(500)
  expect([...monitor.dead()]).toEqual(['n77'])
})

it('pings only once a second if a speaker piggybacks broadcasts on its acks', async () => {
  const clock = new FakeClock()
  const random = seededRandom(1)
  const network = new MemoryNetwork({ clock, random })
  const at = { address: '10.0.0.1', port }
  const speaker = await network.host('n1', at.address).datagrams(at)
  let pings = 0
  speaker.receive((from, bytes) => {
    for (const message of decodePacket(bytes).messages) {
      if (message.type !== 'ping') continue
      pings++
      const ack = encodeMessage({ type: 'ack', seqNo: message.seqNo, payload: NO_BYTES })
      const news = encodeMessage({ type: 'dead', incarnation: 1, node: 'n9', from: 'n1' })
      speaker.send(from, encodePacket([ack, news]))
    }
  })
  const monitor = await HostMonitor.open({ network: network.host('pod', '10.1.0.1'), clock, random })
  open.push(monitor)
  monitor.follow([{ name: 'n1', at }])
  await clock.advanceAsync(10_000)
  expect([...monitor.known()]).toEqual(['n1'])
  expect(pings).toBeLessThan(12)
})
