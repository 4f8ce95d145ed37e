import { parseAddress } from '@carillon/runtime'
import { FakeClock, seededRandom } from '@carillon/runtime/testing'
import fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import type { NodeAddress } from '../swim/node-address.ts'
import { decodeNameClaim, encodeNameClaim } from './name-claim.ts'
import { NameConflict, type NameResponse } from './name-conflict.ts'

const at = (address: string): NodeAddress => ({ addr: parseAddress(address), port: 7946 })
const text = ({ addr }: NodeAddress): string => addr.join('.')
const none = new Uint8Array()

/** Hosts with the same name that query each other and record their decisions. `others` send fixed responses. */
function lab() {
  const clock = new FakeClock()
  const hosts = new Map<string, NameConflict>()
  const others = new Map<string, NameResponse>()
  const did: string[] = []
  let ids = 0
  const host = (address: string, id = ++ids): NameConflict => {
    const say = (what: string): void => {
      did.push(`${address} ${what}`)
    }
    const conflict = new NameConflict({
      own: () => at(address),
      clock,
      id,
      incarnation: () => 7,
      sendQuery: (to, _, heard) => {
        const asked = hosts.get(text(to))
        const fixed = others.get(text(to))
        if (fixed) heard(fixed)
        else if (asked) heard({ payload: asked.ackPayload(at(address)) })
      },
      keep: incarnation => say(`stays, above ${incarnation}`),
      claim: incarnation => say(`claims the name, above ${incarnation}`),
      yield: () => say('goes'),
      changed: () => {},
    })
    hosts.set(address, conflict)
    return conflict
  }
  return { clock, hosts, others, did, host }
}

describe('two hosts with the same name', () => {
  it.each([
    ['10.0.0.1', '10.0.0.2'],
    ['10.0.0.2', '10.0.0.1'],
  ])('the host that started first wins, whichever detects the conflict: %s before %s', (first, second) => {
    for (const hears of [first, second]) {
      const { clock, did, host, hosts } = lab()
      host(first)
      clock.advance(1)
      host(second)
      clock.advance(5000)
      hosts.get(hears)?.seenAt(at(hears === first ? second : first), 3)
      clock.advance(5000)
      expect(did.sort()).toEqual([`${first} stays, above 7`, `${second} goes`].sort())
    }
  })

  it('a host that sends no claim wins', () => {
    const { did, host, others } = lab()
    others.set('10.0.0.9', { payload: none })
    host('10.0.0.1').seenAt(at('10.0.0.9'), 3)
    expect(did).toEqual(['10.0.0.1 goes'])
  })

  it('the lower address wins if the hosts reach each other only through relays', () => {
    const { clock, did, host, others } = lab()
    for (const address of ['10.0.0.1', '10.0.0.9']) others.set(address, 'reachable')
    host('10.0.0.9').seenAt(at('10.0.0.1'), 3)
    host('10.0.0.1').seenAt(at('10.0.0.9'), 4)
    clock.advance(1000)
    expect(did.sort()).toEqual(['10.0.0.1 stays, above 4', '10.0.0.9 goes'])
  })
})

describe('a name that peers know at another address', () => {
  it('is taken over when that address is silent for a second', () => {
    const { clock, did, host } = lab()
    host('10.0.0.1').seenAt(at('10.0.0.9'), 3)
    clock.advance(999)
    expect(did).toEqual([])
    clock.advance(1)
    expect(did).toEqual(['10.0.0.1 claims the name, above 3'])
  })

  it('is taken over when that address also belongs to this host', () => {
    const { did, host, hosts, others } = lab()
    const conflict = host('10.0.0.1', 5)
    others.set('10.0.0.9', { payload: encodeNameClaim({ id: 5, upMs: 9, incarnation: 3, decision: 'wait' }) })
    conflict.seenAt(at('10.0.0.9'), 3)
    expect([did, hosts.size]).toEqual([['10.0.0.1 claims the name, above 3'], 1])
  })

  it('is regained when the winner falls silent, but not when it restarts', () => {
    const { clock, did, host, hosts } = lab()
    host('10.0.0.9')
    clock.advance(10)
    const late = host('10.0.0.1')
    late.seenAt(at('10.0.0.9'), 3)
    clock.advance(10_000)
    hosts.delete('10.0.0.9')
    host('10.0.0.9')
    clock.advance(60_000)
    expect(late.winner).toEqual(at('10.0.0.9'))
    hosts.delete('10.0.0.9')
    clock.advance(31_000)
    expect(late.winner).toBeUndefined()
    expect(did.at(-1)).toBe('10.0.0.1 claims the name, above 7')
  })
})

/** Random histories of hosts with the same name, on a network with delay and loss. */
const fates = fc.record({
  seed: fc.nat(),
  /** For each of three hosts: its start time and optionally its failure time, in milliseconds. */
  lives: fc.array(
    fc.record({
      start: fc.oneof(fc.nat(3), fc.nat(60_000)),
      death: fc.option(fc.nat(100_000), { freq: 2 }),
      /** How long the host's clock is paused, as on a suspended machine. */
      paused: fc.oneof(fc.constant(0), fc.nat(60_000)),
    }),
    { minLength: 2, maxLength: 3 },
  ),
  order: fc.constantFrom([1, 2, 3], [3, 2, 1], [2, 3, 1]),
  loss: fc.constantFrom(0, 0.2),
  delayMs: fc.constantFrom(0, 1, 100),
})

it('exactly one live host eventually owns the name and keeps it', () => {
  fc.assert(
    fc.property(fates, ({ seed, lives, order, loss, delayMs }) => {
      const clock = new FakeClock()
      const random = seededRandom(seed)
      const living = new Map<string, NameConflict>()
      const changes: string[] = []
      const carry = (deliver: () => void): void => {
        if (random() >= loss) clock.after(delayMs * random(), deliver)
      }
      lives.forEach(({ start, death, paused }, i) => {
        const address = `10.0.0.${order[i]}`
        let behind = 0
        clock.after(70_000, () => {
          behind = paused
        })
        const create = (): void => {
          const host = new NameConflict({
            own: () => at(address),
            clock: {
              now: () => clock.now() - behind,
              date: () => clock.date(),
              after: clock.after.bind(clock),
            },
            id: i,
            incarnation: () => 1,
            sendQuery: (to, widely, heard) => {
              carry(() => {
                const payload = living.get(text(to))?.ackPayload(at(address))
                if (payload) carry(() => heard({ payload }))
              })
              // TCP retransmits lost segments.
              if (widely)
                clock.after(2 * delayMs, () => {
                  if (living.has(text(to))) heard('reachable')
                })
            },
            keep: () => {},
            claim: () => {},
            yield: () => {},
            changed: () => changes.push(address),
          })
          living.set(address, host)
          if (death !== null && i > 0)
            clock.after(death, () => {
              host.stop()
              living.delete(address)
            })
        }
        clock.after(start, create)
      })
      // Peers report the conflicting hosts to each other.
      const pass = (seconds: number): void => {
        for (let i = 0; i < seconds; i++) {
          const using = [...living].filter(([, { winner }]) => !winner)
          for (const [one, host] of using)
            for (const [other] of using) if (one !== other && random() < 0.5) host.seenAt(at(other), 1)
          clock.advance(1000)
        }
      }
      pass(400)
      const owners = (): readonly string[] =>
        [...living].flatMap(([name, { winner }]) => (winner ? [] : [name]))
      const [owner] = owners()
      changes.length = 0
      pass(100)
      expect([owners(), changes]).toEqual([[owner], []])
      expect(owner).toBeDefined()
    }),
    { numRuns: 300 },
  )
})

it('decodes a name claim and rejects other payloads', () => {
  const claim = fc.record({
    id: fc.nat(2 ** 32 - 1),
    upMs: fc.nat(1e12),
    incarnation: fc.nat(2 ** 32 - 1),
    decision: fc.constantFrom('stay' as const, 'go' as const, 'wait' as const),
  })
  fc.assert(
    fc.property(claim, one => {
      expect(decodeNameClaim(encodeNameClaim(one))).toEqual(one)
    }),
  )
  fc.assert(
    fc.property(fc.uint8Array({ maxLength: 100 }), bytes => {
      expect(decodeNameClaim(bytes)).toBeUndefined()
    }),
  )
})
