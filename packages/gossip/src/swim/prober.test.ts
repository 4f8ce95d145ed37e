import { FakeClock, seededRandom } from '@carillon/runtime/testing'
import { expect, it } from 'vitest'
import { profiles, type Settings } from '../profile.ts'
import { decodeMessage, type Ping } from '../wire/index.ts'
import { Prober } from './prober.ts'
import { Swim } from './swim.ts'

const vsn = Uint8Array.of(1, 5, 2, 0, 0, 0)
const at = (host: number) => ({ addr: Uint8Array.of(10, 0, 0, host), port: 7946 })
const none = new Uint8Array()

/** A node `me` that knows the peer `asker`, and the contents of the packets that it sends. */
function answering(settings: Settings = profiles.lan) {
  const clock = new FakeClock()
  const packets: string[][] = []
  const swim = new Swim({
    name: 'me',
    address: at(1),
    meta: none,
    vsn,
    settings,
    clock,
    random: seededRandom(1),
    transport: {
      packet: (_to, parts) =>
        packets.push(
          parts.map(part => {
            const message = decodeMessage(part)
            return typeof message === 'string' ? message : message.type
          }),
        ),
      repeat: () => {},
      room: () => 1400,
      streamPing: async () => false,
    },
    delegate: {},
    emit: () => {},
  })
  swim.start()
  for (const [host, node] of [
    [2, 'asker'],
    [3, 'newcomer'],
  ] as const)
    swim.alive({ type: 'alive', incarnation: 1, node, ...at(host), meta: none, vsn })
  const prober = new Prober(swim)
  const ask = (sourceNode: string, host = 2): void => {
    const { addr: sourceAddr, port: sourcePort } = at(host)
    const ping: Ping = { type: 'ping', seqNo: 7, node: 'me', sourceAddr, sourcePort, sourceNode }
    prober.handlePing(ping, { address: `10.0.0.${host}`, port: 7946 })
  }
  return { clock, packets, ask, prober, swim }
}

it('piggybacks broadcasts on acks, except for a frequent pinger', () => {
  const { clock, packets, ask } = answering()
  ask('asker')
  for (let i = 0; i < 10; i++) {
    clock.advance(60)
    ask('asker')
  }
  const [first, ...others] = packets
  expect(first).toEqual(['ack', 'alive', 'alive', 'alive'])
  expect(others).toEqual(others.map(() => ['ack']))
})

it('piggybacks broadcasts for an infrequent or unknown pinger, up to its share', () => {
  const { clock, packets, ask } = answering()
  for (let i = 0; i < 3; i++) {
    ask('asker')
    clock.advance(1000)
  }
  ask('stranger', 9)
  ask('stranger', 9)
  expect(packets.map(parts => parts.length)).toEqual([4, 4, 1, 4, 4])
})

it('a broadcast with a limit of one is transmitted', () => {
  const { packets, ask } = answering({ ...profiles.lan, retransmitMult: 0 })
  ask('asker')
  ask('stranger', 9)
  expect(packets.map(parts => parts.length)).toEqual([4, 1])
})

it('does not probe members that send heartbeats, and resumes soon after the heartbeats stop', () => {
  const { clock, packets, prober, swim } = answering()
  let hears = true
  const listener = {
    suspected() {},
    changed() {},
    refuted() {},
    declaredDead() {},
    rejoined() {},
    nameConflict() {},
  }
  swim.setListener({
    needsPushPull: () => {},
    ...listener,
    allPeersSilent: () => false,
    isIsolated: () => false,
    isHeard: () => hears,
  })
  const pings = (): number => packets.filter(([first]) => first === 'ping').length
  prober.start()
  clock.advance(20_000)
  expect(pings()).toBe(0)
  hears = false
  clock.advance(6000)
  expect(pings()).toBeGreaterThan(0)
  prober.stop()
})
