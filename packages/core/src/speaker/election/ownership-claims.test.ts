import { FakeClock } from '@carillon/runtime/testing'
import fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import {
  decodeOwnershipClaims,
  encodeOwnershipClaims,
  type OwnershipClaim,
  OwnershipClaims,
} from './ownership-claims.ts'

const address = '192.168.1.240'
const alive = new Set(['a', 'b', 'c'])
const planned = (
  node: string | undefined,
): ReadonlyMap<string, { address: string; node: string | undefined }> =>
  new Map([[address, { address, node }]])

describe('OwnershipClaims', () => {
  const setup = (): { clock: FakeClock; claims: OwnershipClaims } => {
    const clock = new FakeClock()
    return { clock, claims: new OwnershipClaims(clock) }
  }

  it('claims an address once, on the elected node', () => {
    const { clock, claims } = setup()
    const since = clock.date().getTime()
    expect(claims.claim(planned('a'), 'a')).toEqual([{ address, node: 'a', term: 1, since }])
    clock.advance(1000)
    expect(claims.claim(planned('a'), 'a')).toEqual([])
    expect(claims.claim(planned('b'), 'a')).toEqual([])
    expect([...claims.stickyOwners]).toEqual([[address, 'a']])
  })

  it('yields to a later owner, but not to a rejoining node with an old claim', () => {
    const { clock, claims } = setup()
    claims.merge([{ address, node: 'a', term: 1, since: 1000 }], 'b', alive)
    const since = clock.date().getTime()
    expect(claims.claim(planned('b'), 'b')).toEqual([{ address, node: 'b', term: 2, since }])
    claims.merge([{ address, node: 'a', term: 1, since: 1000 }], 'b', alive)
    claims.settle('b', alive, () => 'none', true)
    expect(claims.stickyOwners.get(address)).toBe('b')
  })

  it('prefers the claims of the cluster to the claims of an isolated node', () => {
    const { claims } = setup()
    claims.claim(planned('c'), 'c')
    claims.merge([{ address, node: 'a', term: 1, since: 1000 }], 'c', alive)
    claims.settle('c', alive, () => 'none', true)
    expect(claims.stickyOwners.get(address)).toBe('a')
  })

  it('repeats its own claim when a peer sends an outdated claim', () => {
    const { claims } = setup()
    const [own] = claims.claim(planned('a'), 'a')
    const late = { address, node: 'b', term: 1, since: (own?.since ?? 0) + 1 }
    expect(claims.merge([late], 'a', alive)).toEqual([own])
    expect(claims.merge([late], 'c', alive)).toEqual([])
    expect(claims.merge([{ ...late, node: 'a' }], 'a', alive)).toEqual([])
    expect(claims.all()).toEqual([own])
  })

  it('concedes a released address to a takeover with a lower term', () => {
    const { claims } = setup()
    const [own] = claims.claim(planned('a'), 'a')
    claims.release('a', () => false)
    expect(claims.all()).toEqual([])
    const takeover = { address, node: 'b', term: 1, since: (own?.since ?? 0) + 1 }
    expect(claims.merge([takeover], 'a', alive)).toEqual([{ ...takeover, term: 2 }])
    expect(claims.stickyOwners.get(address)).toBe('b')
  })

  it.each([
    ['none', 'none', 'b'],
    ['connected', 'none', 'a'],
    ['connected', 'connected', 'a'],
    ['connected', 'serving', 'b'],
    ['serving', 'connected', 'a'],
    ['none', 'connected', 'b'],
  ] as const)(
    'after a partition, an owner with the evidence %s and a takeover with %s agree on %s',
    (ofA, ofB, owner) => {
      const [a, b] = [setup().claims, setup().claims]
      b.merge(a.claim(planned('a'), 'a'), 'b', alive)
      b.claim(planned('b'), 'b')
      for (let round = 0; round < 4; round++) {
        a.merge(b.all(), 'a', alive)
        a.settle('a', alive, () => ofA, true)
        b.merge(a.all(), 'b', alive)
        b.settle('b', alive, () => ofB, true)
      }
      expect([a, b].map(({ stickyOwners }) => stickyOwners.get(address))).toEqual([owner, owner])
    },
  )

  it('displaces a live owner only once the challenger is alive', () => {
    const { claims } = setup()
    const withoutB = new Set(['a', 'c'])
    claims.merge([{ address, node: 'a', term: 1, since: 1 }], 'c', withoutB)
    claims.merge([{ address, node: 'b', term: 2, since: 2 }], 'c', withoutB)
    claims.settle('c', withoutB, () => 'connected', true)
    expect(claims.stickyOwners.get(address)).toBe('a')
    claims.settle('c', alive, () => 'connected', true)
    expect(claims.stickyOwners.get(address)).toBe('b')
  })

  it('keeps the claim of an unplanned address for ten minutes without passing it on', () => {
    const { clock, claims } = setup()
    const early = [{ address, node: 'b', term: 1, since: 1000 }]
    claims.claim(new Map(), 'a')
    for (let i = 0; i < 2; i++) {
      claims.merge(early, 'a', alive)
      clock.advance(599_999)
      claims.claim(new Map(), 'a')
      expect(claims.stickyOwners.get(address)).toBe('b')
      expect(claims.all()).toEqual([])
    }
    claims.claim(planned('b'), 'a')
    expect(claims.all()).toEqual(early)
    clock.advance(3_600_000)
    claims.claim(new Map(), 'a')
    clock.advance(599_999)
    claims.claim(new Map(), 'a')
    expect(claims.stickyOwners.get(address)).toBe('b')
    clock.advance(1)
    claims.claim(new Map(), 'a')
    expect(claims.stickyOwners.size).toBe(0)
  })

  const claim: fc.Arbitrary<OwnershipClaim> = fc.record({
    address: fc.constantFrom('10.0.0.1', '10.0.0.2', 'fd00::1'),
    node: fc.constantFrom('a', 'b', 'c'),
    term: fc.integer({ min: 1, max: 3 }),
    since: fc.integer({ min: 0, max: 3 }),
  })

  it('merges to the same result in any order', () => {
    fc.assert(
      fc.property(fc.array(claim), fc.array(claim), (first, second) => {
        const [one, other] = [setup().claims, setup().claims]
        one.merge(first, 'd', alive)
        one.merge(second, 'd', alive)
        other.merge([...second, ...first].reverse(), 'd', alive)
        expect(new Map(one.stickyOwners)).toEqual(new Map(other.stickyOwners))
        const addresses = new Map(
          [...one.stickyOwners.keys()].map(known => [known, { address: known, node: undefined }]),
        )
        for (const claims of [one, other]) claims.claim(addresses, 'd')
        expect(new Set(one.all())).toEqual(new Set(other.all()))
      }),
    )
  })

  it('round-trips claims, and decodes other bytes as no claims', () => {
    fc.assert(
      fc.property(fc.array(claim), claims => {
        expect(decodeOwnershipClaims(encodeOwnershipClaims(claims))).toEqual(claims)
      }),
    )
    fc.assert(
      fc.property(fc.uint8Array(), bytes => {
        for (const { address: text, term } of decodeOwnershipClaims(bytes)) {
          expect(typeof text).toBe('string')
          expect(term).toBeGreaterThan(0)
        }
      }),
    )
    expect(decodeOwnershipClaims(new TextEncoder().encode('[["10.0.0.1","a",0,1]]'))).toEqual([])
    expect(decodeOwnershipClaims(new TextEncoder().encode('[["010.0.0.1","a",1,1]]'))).toEqual([])
  })
})
