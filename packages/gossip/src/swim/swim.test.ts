import { FakeClock, seededRandom } from '@carillon/runtime/testing'
import { expect, it } from 'vitest'
import { profiles } from '../profile.ts'
import { Swim } from './swim.ts'

const meta = new Uint8Array()
const vsn = Uint8Array.of(1, 5, 2, 0, 1, 0)

it.each([
  { profile: 'fast', reports: 100, kept: 0 },
  { profile: 'fast', reports: 10, kept: 10 },
  { profile: 'lan', reports: 100, kept: 100 },
] as const)(
  'a $profile node that is declared dead keeps gossiping $kept of its $reports failure reports',
  ({ profile, reports, kept }) => {
    const swim = new Swim({
      name: 'self',
      address: { addr: Uint8Array.of(10, 0, 0, 1), port: 7946 },
      meta,
      vsn,
      settings: profiles[profile],
      clock: new FakeClock(),
      random: seededRandom(1),
      transport: { packet: () => {}, repeat: () => {}, room: () => 1400, streamPing: async () => false },
      delegate: {},
      emit: () => {},
    })
    swim.start()
    for (let host = 1; host <= reports; host++) {
      const [node, addr] = [`node-${host}`, Uint8Array.of(10, 1, 0, host)]
      swim.alive({ type: 'alive', incarnation: 1, node, addr, port: 7946, meta, vsn })
      swim.dead({ type: 'dead', incarnation: 1, node, from: 'self' })
    }
    swim.dead({ type: 'dead', incarnation: 1, node: 'self', from: 'other' })
    // The node's refutation stays in the queue.
    expect(swim.dissemination.broadcasts.size).toBe(kept + 1)
  },
)
