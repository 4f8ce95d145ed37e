import { FakeClock, seededRandom } from '@carillon/runtime/testing'
import { beforeEach, expect, it } from 'vitest'
import { QuorumLeaseHolder } from './quorum-lease-holder.ts'
import {
  isQuorumLeaseRequest,
  isQuorumLeaseResponse,
  type QuorumLeaseResponse,
} from './quorum-lease-messages.ts'
import { Voter } from './voter.ts'

const leaseMs = 1000
let clock: FakeClock
let voter: Voter
let holder: QuorumLeaseHolder
/** Responses in flight. */
let responses: QuorumLeaseResponse[]
let events: string[]

function deliver(): void {
  for (let next = responses.shift(); next; next = responses.shift()) holder.receive('v', next)
}

function pass(ms: number): void {
  for (let i = 0; i < ms; i += 5) {
    clock.advance(5)
    deliver()
  }
}

/** The voter's decision on a bid of another holder. */
function rivalBid(token: number): string | undefined {
  const session = voter.receive('r', { holder: token, sequence: 1, session: 0, changes: [] })?.session ?? 0
  return voter.receive('r', { holder: token, sequence: 2, session, changes: [['db', token, 0]] })?.votes
}

beforeEach(() => {
  clock = new FakeClock()
  responses = []
  events = []
  const options = { clock, random: seededRandom(1), leaseMs }
  voter = new Voter(options)
  holder = new QuorumLeaseHolder({
    ...options,
    send: (_, request) => responses.push(voter.receive('h', request) as QuorumLeaseResponse),
  })
  for (const event of ['acquired', 'rejected', 'lost'] as const) holder.on(event, () => events.push(event))
  holder.setVoters(new Set(['v']), 1)
})

it('a voter makes no grant during its first lease', () => {
  pass(leaseMs - 5)
  expect(rivalBid(1)).toBe('b')
  pass(5)
  expect(rivalBid(2)).toBe('g')
})

it("the voters vouch for a member's earlier term until they have granted the task to another member", () => {
  const termWith = (token: number): readonly (boolean | undefined)[] => {
    holder.acquire('db', token)
    pass(5)
    const proofs = [10, 20, 30].map(earlier => holder.leaseOf('db').continues?.(earlier))
    holder.release('db')
    pass(5)
    return proofs
  }
  pass(leaseMs)
  termWith(10)
  expect(termWith(20)).toEqual([true, true, true])
  expect(rivalBid(25)).toBe('g')
  pass(leaseMs + 5)
  expect(termWith(30)).toEqual([false, false, true])
})

it('a voter grants only tokens above those that it has granted', () => {
  pass(leaseMs)
  holder.acquire('db', 10)
  pass(5)
  holder.release('db')
  pass(5)
  expect([events, rivalBid(10), rivalBid(11)]).toEqual([['acquired'], 'o', 'g'])
})

it('counts a lease from the request, however late the response is', () => {
  pass(leaseMs)
  holder.acquire('db', 10)
  clock.advance(0)
  const late = responses.splice(0)
  clock.advance(500)
  for (const response of late) holder.receive('v', response)
  clock.advance(399)
  expect(events).toEqual(['acquired'])
  clock.advance(1)
  expect(events).toEqual(['acquired', 'lost'])
})

it('loses a lease that only a minority of the voters renews', () => {
  const second = new Voter({ clock, random: seededRandom(2), leaseMs })
  let isSecondReachable = true
  holder.close()
  holder = new QuorumLeaseHolder({
    clock,
    random: seededRandom(3),
    leaseMs,
    send: (to, request) => {
      if (to === 'v') responses.push(voter.receive('h', request) as QuorumLeaseResponse)
      else if (isSecondReachable)
        clock.after(0, () => holder.receive(to, second.receive('h', request) as QuorumLeaseResponse))
    },
  })
  holder.setVoters(new Set(['v', 'second']), 2)
  pass(leaseMs)
  holder.acquire('db', 10)
  pass(2 * leaseMs)
  const lease = holder.leaseOf('db')
  expect(lease.remainingMs()).toBeGreaterThan(0)

  isSecondReachable = false
  pass(leaseMs)
  expect(lease.remainingMs()).toBe(0)
})

it('leaves a lease that is still in use to expire when the holder closes', () => {
  pass(leaseMs)
  holder.acquire('db', 10)
  pass(5)
  holder.close()
  pass(leaseMs - 5)
  expect(rivalBid(11)).toBe('b')
  pass(5)
  expect(rivalBid(12)).toBe('g')
})

it('does not take the response to an earlier release for the response to a later one', () => {
  pass(leaseMs)
  holder.acquire('db', 10)
  pass(5)
  holder.release('db')
  clock.advance(0)
  holder.acquire('db', 11)
  clock.advance(holder.heartbeatMs)
  holder.release('db')
  pass(2 * holder.heartbeatMs)
  expect(rivalBid(12)).toBe('g')
})

it.each([
  null,
  { holder: 1, sequence: 1, session: 0 },
  { holder: 1, sequence: 1, session: 0, changes: [['db', -1, 0]] },
  { holder: 1, sequence: 1, session: 0, votes: '', members: '', leaseMs: '1', highestToken: 0 },
])('rejects the malformed message %j', message => {
  expect([isQuorumLeaseRequest(message), isQuorumLeaseResponse(message)]).toEqual([false, false])
})

it('loses a lease with the first response after its own clock has stood still', () => {
  let pausedMs = 0
  const now = () => clock.now() + pausedMs
  voter = new Voter({
    clock: { now, date: () => clock.date(), after: () => () => {} },
    random: seededRandom(2),
    leaseMs,
  })
  pass(leaseMs)
  holder.acquire('db', 10)
  pass(5)
  pausedMs = 2 * leaseMs
  pass(holder.heartbeatMs)
  expect(events).toEqual(['acquired', 'lost'])
})
