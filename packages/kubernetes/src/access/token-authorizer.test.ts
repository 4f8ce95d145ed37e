import { FakeClock, RecordingLogger } from '@carillon/runtime/testing'
import { beforeEach, describe, expect, it } from 'vitest'
import { Client } from '../client/client.ts'
import { ScriptedPeer } from '../test-support/scripted-peer.ts'
import { type Decision, TokenAuthorizer, type TokenAuthorizerOptions } from './token-authorizer.ts'

let peer: ScriptedPeer
let clock: FakeClock
let log: RecordingLogger

beforeEach(() => {
  peer = new ScriptedPeer()
  clock = new FakeClock()
  log = new RecordingLogger()
})

const authorizer = (options: Partial<TokenAuthorizerOptions> = {}): TokenAuthorizer =>
  new TokenAuthorizer({ client: new Client({ transport: peer, clock }), clock, log, ...options })

const user = { username: 'prometheus', uid: 'u', groups: ['g'], extra: { scopes: ['s'] } }
const reviewResponse = (kind: string, status: object): object => ({
  apiVersion: 'v1',
  kind,
  metadata: {},
  status,
})

/** Responds to both reviews of one decision. */
async function decide(allowed: boolean): Promise<void> {
  const who = await peer.next('tokenreviews')
  await who.reply(201, reviewResponse('TokenReview', { authenticated: true, user }))
  const may = await peer.next('subjectaccessreviews')
  expect(may.body).toMatchObject({
    kind: 'SubjectAccessReview',
    spec: {
      user: 'prometheus',
      uid: 'u',
      groups: ['g'],
      extra: { scopes: ['s'] },
      nonResourceAttributes: { path: '/metrics', verb: 'get' },
    },
  })
  await may.reply(201, reviewResponse('SubjectAccessReview', { allowed }))
}

const authorize = (one: TokenAuthorizer, token = 'abc'): Promise<Decision> =>
  one.admit(`Bearer ${token}`, '/metrics')

describe('TokenAuthorizer', () => {
  it('allows a request if the token is valid and RBAC permits the path', async () => {
    const decision = authorize(authorizer())
    await decide(true)
    expect(await decision).toBe('allowed')
  })

  it('forbids a request without the RBAC permission', async () => {
    const decision = authorize(authorizer())
    await decide(false)
    expect(await decision).toBe('forbidden')
  })

  it('rejects an unknown token', async () => {
    const one = authorizer()
    const decision = authorize(one)
    const who = await peer.next('tokenreviews')
    expect(who.body).toMatchObject({ kind: 'TokenReview', spec: { token: 'abc' } })
    await who.reply(201, reviewResponse('TokenReview', { user: {}, error: 'invalid bearer token' }))
    expect(await decision).toBe('unauthenticated')
    // The rejection is cached, so that each invalid token costs one review.
    expect(await authorize(one)).toBe('unauthenticated')
    expect(peer.log).toHaveLength(1)
  })

  it.each([undefined, '', 'Basic YWJj', 'Bearer ', 'Bearer a b', 'Bearer “a”'])(
    'rejects the header %j without a review',
    async header => {
      expect(await authorizer().admit(header, '/metrics')).toBe('unauthenticated')
      expect(peer.log).toEqual([])
    },
  )

  it('caches a permission for a minute', async () => {
    const one = authorizer()
    const decision = [authorize(one), authorize(one)]
    await decide(true)
    expect(await Promise.all(decision)).toEqual(['allowed', 'allowed'])
    clock.advance(59_999)
    expect(await authorize(one)).toBe('allowed')
    expect(peer.log).toHaveLength(2)
    clock.advance(1)
    const again = authorize(one)
    await decide(false)
    expect(await again).toBe('forbidden')
  })

  it('caches a refusal only briefly', async () => {
    const one = authorizer()
    const decision = authorize(one)
    await decide(false)
    expect(await decision).toBe('forbidden')
    clock.advance(9_999)
    expect(await authorize(one)).toBe('forbidden')
    clock.advance(1)
    const again = authorize(one)
    await decide(true)
    expect(await again).toBe('allowed')
  })
})

describe('TokenAuthorizer during an API server outage', () => {
  /** Lets a review time out. */
  const away = async (decision: Promise<Decision>): Promise<Decision> => {
    await (await peer.next()).break()
    return decision
  }

  it('keeps a cached permission for ten minutes, and no longer', async () => {
    const one = authorizer()
    const decision = authorize(one)
    await decide(true)
    await decision
    clock.advance(599_999)
    expect(await away(authorize(one))).toBe('allowed')
    clock.advance(1)
    expect(await away(authorize(one))).toBe('unavailable')
    expect(log.lines.map(({ message }) => message)).toEqual(['cannot authorize requests for metrics'])
  })

  it('refuses a request without a cached decision', async () => {
    expect(await away(authorize(authorizer()))).toBe('unavailable')
  })

  it('keeps a cached refusal', async () => {
    const one = authorizer()
    const decision = authorize(one)
    await decide(false)
    await decision
    clock.advance(60_000)
    expect(await away(authorize(one))).toBe('forbidden')
  })
})

describe('TokenAuthorizer with unusual review responses', () => {
  it('logs the missing permission if the account may not create reviews', async () => {
    const decision = authorize(authorizer())
    await (await peer.next('tokenreviews')).refuse(403, 'Forbidden')
    expect(await decision).toBe('unavailable')
    expect(JSON.stringify(log.lines)).toContain('create tokenreviews.authentication.k8s.io')
  })

  it('makes no decision for a user without a name', async () => {
    const decision = authorize(authorizer())
    const status = { authenticated: true, user: {} }
    await (await peer.next('tokenreviews')).reply(201, reviewResponse('TokenReview', status))
    expect(await decision).toBe('unavailable')
  })

  it('forbids a request that is both allowed and denied', async () => {
    const decision = authorize(authorizer())
    await (await peer.next('tokenreviews')).reply(
      201,
      reviewResponse('TokenReview', { authenticated: true, user }),
    )
    const may = await peer.next('subjectaccessreviews')
    await may.reply(201, reviewResponse('SubjectAccessReview', { allowed: true, denied: true }))
    expect(await decision).toBe('forbidden')
  })
})

describe('TokenAuthorizer with many invalid tokens', () => {
  it('limits concurrent reviews', async () => {
    const one = authorizer({ maxReviews: 2 })
    const decision = ['a', 'b', 'c'].map(token => authorize(one, token))
    expect(await decision[2]).toBe('unavailable')
    expect(peer.log).toHaveLength(2)
  })

  it('evicts the oldest decisions from the cache', async () => {
    const one = authorizer({ maxDecisions: 2 })
    for (const token of ['a', 'b', 'c']) {
      const decision = authorize(one, token)
      await decide(true)
      await decision
    }
    expect(await authorize(one, 'c')).toBe('allowed')
    const again = authorize(one, 'a')
    await decide(true)
    expect(await again).toBe('allowed')
    expect(peer.log).toHaveLength(8)
  })
})
