import type { Advertisement, Announcer } from '@carillon/model'
import { FakeClock, MemoryNetwork, settle } from '@carillon/runtime/testing'
import { describe, expect, it } from 'vitest'
import { type AnnouncerUnderTest, announcerContract } from '../../testing/announcer-contract.ts'
import { announcerContext } from './announcer-context.ts'
import type { AnnouncerDefinition, ClaimContext } from './announcer-definition.ts'
import { defineAnnouncer } from './define-announcer.ts'
import { isFailedRepeat } from './failed-repeat-mark.ts'

const ip = (n: number, services = ['default/web']): Advertisement => ({
  address: `10.0.0.${n}`,
  services,
  options: {},
})

interface Call extends ClaimContext {
  readonly text: string
  readonly at: number
  resolve(): void
  reject(error: Error): void
}

/** Creates an announcer whose calls stay pending until the test settles them. */
function setUp(definition: Partial<AnnouncerDefinition> = {}) {
  const clock = new FakeClock()

  const network = new MemoryNetwork({ clock, random: () => 0 }).host('a', '10.0.1.1')
  const calls: Call[] = []
  const start = clock.now()
  const record = (kind: string) => (address: string, context: ClaimContext) =>
    new Promise<void>((resolve, reject) => {
      calls.push({ ...context, text: `${kind} ${address}`, at: clock.now() - start, resolve, reject })
    })
  const factory = defineAnnouncer({
    name: 'api',
    claim: record('claim'),
    release: record('release'),
    ...definition,
  })
  const announcer = factory(announcerContext({ node: 'a', network, clock, random: () => 1 }))
  const states: string[] = []
  announcer.events.on('announcement:changed', ({ state }) => states.push(state))
  /** Settles the last call. */
  const finish = async (error?: Error): Promise<void> => {
    if (error) calls.at(-1)?.reject(error)
    else calls.at(-1)?.resolve()
    await settle()
  }
  const announce = async (...desired: readonly Advertisement[]): Promise<void> => {
    await announcer.start()
    announcer.announce(desired)
  }
  return { announcer, clock, calls, states, finish, announce, texts: () => calls.map(call => call.text) }
}

describe('the announcer contract', () => {
  function make(checksOwner = true): AnnouncerUnderTest {
    const owners = new Map<string, 'local' | 'peer'>()
    const { announcer } = setUp({
      claim: address => owners.set(address, 'local'),
      release: address => (!checksOwner || owners.get(address) === 'local') && owners.delete(address),
    })
    return {
      announcer,
      advertisement: n => ip(n),
      external: {
        claimForPeer: address => owners.set(address, 'peer'),
        ownerOf: address => owners.get(address),
      },
    }
  }
  const withoutReannounce = (announcer: Announcer): Announcer =>
    Object.assign(announcer, { reannounce: undefined })
  async function failedChecks(create: () => AnnouncerUnderTest): Promise<readonly string[]> {
    const names: string[] = []
    for (const { name, run } of announcerContract(create)) await run().catch(() => names.push(name))
    return names
  }

  for (const check of announcerContract(make)) it(check.name, () => check.run())

  it('rejects an announcer that does not claim again after a partition', async () => {
    const failed = await failedChecks(() => {
      const under = make()
      return { ...under, announcer: withoutReannounce(under.announcer) }
    })
    expect(failed).toEqual(['announces its addresses again after a partition'])
  })

  it('rejects a release that undoes the claim of a peer', async () => {
    expect(await failedChecks(() => make(false))).toEqual([
      'leaves an address to the peer that has claimed it',
    ])
  })

  it('accepts an announcer without reannounce if it has no external fixture', async () => {
    const create = () => ({ announcer: withoutReannounce(make().announcer), advertisement: ip })
    expect(await failedChecks(create)).toEqual([])
  })
})

describe('a failed repeat of a successful claim', () => {
  const error = new Error('HTTP 503')

  /** The first claim has succeeded, and its repeat is in progress. `flags` has the flag of each later event. */
  async function repeating() {
    const under = setUp()
    await under.announce(ip(1))
    await under.finish()
    await under.clock.advanceAsync(2000)
    const flags: boolean[] = []
    under.announcer.events.on('announcement:changed', status => flags.push(isFailedRepeat(status)))
    return { ...under, flags }
  }

  it('is flagged, retried, and reported once as CLAIM_FAILED without a further field', async () => {
    const { announcer, clock, calls, finish, flags } = await repeating()
    for (const ms of [1000, 2000]) {
      await finish(error)
      await clock.advanceAsync(ms)
    }
    expect([calls.map(call => call.at), flags]).toEqual([[0, 2000, 3000, 5000], [true]])
    expect(announcer.status()).toStrictEqual([
      {
        address: '10.0.0.1',
        state: 'failed',
        via: [],
        error: expect.objectContaining({ code: 'CLAIM_FAILED' }),
      },
    ])
  })

  it('keeps its flag when another address is added', async () => {
    const { announcer, finish } = await repeating()
    await finish(error)
    announcer.announce([ip(1), ip(2)])
    await finish(error)
    expect(announcer.status().map(status => isFailedRepeat(status))).toEqual([true, false])
  })

  describe.each<[string, (announcer: Announcer) => void]>([
    ['reannounce()', announcer => announcer.reannounce?.()],
    ['changed data', announcer => announcer.announce([{ ...ip(1), data: 2 }])],
  ])('after %s', (_, restart) => {
    it('loses its flag until a claim succeeds, although the message stays', async () => {
      const { announcer, clock, finish, flags } = await repeating()
      await finish(error)
      restart(announcer)
      await finish(error)
      expect(flags).toEqual([true, false])

      await clock.advanceAsync(1000)
      await finish()
      await clock.advanceAsync(2000)
      await finish(error)
      expect(flags).toEqual([true, false, false, true])
    })

    it('loses its flag while a hung call blocks the next claim', async () => {
      const { announcer, clock, flags } = await repeating()
      await clock.advanceAsync(10_000)
      restart(announcer)
      expect(flags).toEqual([true, false])
    })

    it('is not flagged because of a claim that began earlier', async () => {
      const { announcer, finish, flags } = await repeating()
      restart(announcer)
      await finish()
      await finish(error)
      expect(flags).toEqual([false])
    })
  })
})

describe('defineAnnouncer', () => {
  it('retries a failed claim with back-off, and reports each error once', async () => {
    const { announcer, announce, clock, calls, finish, states } = setUp()
    await announce(ip(1))
    for (const ms of [1000, 2000, 4000]) {
      await finish(new Error('HTTP 503'))
      await clock.advanceAsync(ms)
    }
    expect(announcer.status()[0]?.error).toMatchObject({
      code: 'CLAIM_FAILED',
      message: 'api cannot claim 10.0.0.1: HTTP 503',
    })
    await finish()
    expect(calls.map(call => call.at)).toEqual([0, 1000, 3000, 7000])
    expect(states).toEqual(['pending', 'failed', 'announced'])
  })

  it('reports a claim that throws synchronously', async () => {
    const { announce, states } = setUp({
      claim() {
        throw new Error('no token')
      },
    })
    await announce(ip(1))
    await settle()
    expect(states).toEqual(['pending', 'failed'])
  })

  it('aborts a call that times out, and retries it only after it has settled', async () => {
    const { announcer, announce, clock, calls, finish, texts } = setUp({ timeoutMs: 500, concurrency: 1 })
    await announce(ip(1), ip(2))
    await clock.advanceAsync(60_000)
    expect(calls[0]?.signal.aborted).toBe(true)
    expect(announcer.status()[0]?.error?.message).toBe('api cannot claim 10.0.0.1: timed out after 500 ms')
    expect(texts()).toEqual(['claim 10.0.0.1', 'claim 10.0.0.2'])
    await finish()
    await clock.advanceAsync(1000)
    expect(texts().slice(2)).toEqual(['claim 10.0.0.2'])
  })

  it('aborts an obsolete call, and waits for it before the opposite call', async () => {
    const { announce, calls, finish, texts, states } = setUp()
    await announce(ip(1))
    await announce()
    expect(calls.map(call => call.signal.aborted)).toEqual([true])
    await finish(new Error('aborted'))
    await announce(ip(1))
    expect(calls.map(call => call.signal.aborted)).toEqual([true, true])
    await finish()
    await finish()
    expect(texts()).toEqual(['claim 10.0.0.1', 'release 10.0.0.1', 'claim 10.0.0.1'])
    expect(states).toEqual(['pending', 'pending', 'announced'])
  })

  it('retries a failed release until it succeeds', async () => {
    const { announce, clock, finish, texts } = setUp()
    await announce(ip(1))
    await finish()
    await announce()
    await finish(new Error('HTTP 503'))
    await clock.advanceAsync(1000)
    await finish()
    await clock.advanceAsync(600_000)
    expect(texts()).toEqual(['claim 10.0.0.1', 'release 10.0.0.1', 'release 10.0.0.1'])
  })

  it('limits concurrent calls, claims new addresses first, and releases only claimed addresses', async () => {
    const { announce, finish, texts } = setUp({ concurrency: 1 })
    await announce(ip(1), ip(2), ip(3))
    await finish()
    await announce(ip(2))
    await announce(ip(2), ip(4))
    expect(texts()).toEqual(['claim 10.0.0.1', 'claim 10.0.0.2'])
    for (let i = 0; i < 3; i++) await finish()
    expect(texts().slice(2)).toEqual(['claim 10.0.0.4', 'release 10.0.0.1'])
  })

  it('claims again when the Services of an address change', async () => {
    const { announce, calls, finish } = setUp()
    for (const services of [['a/a'], ['a/a'], ['a/b']]) {
      await announce(ip(1, services))
      await finish()
    }
    expect(calls.map(({ node, services }) => `${node} ${services}`)).toEqual(['a a/a', 'a a/b'])
  })

  it('repeats a claim that was in progress during reannounce', async () => {
    const { announcer, announce, finish, texts, states } = setUp()
    await announce(ip(1))
    announcer.reannounce?.()
    expect(texts()).toHaveLength(1)
    await finish()
    await finish()
    expect(texts()).toEqual(['claim 10.0.0.1', 'claim 10.0.0.1'])
    expect(states).toEqual(['pending', 'announced'])
  })

  it.each([
    [{}, [0, 2, 10, 42, 102, 162]],
    [{ refreshMs: false }, [0]],
  ] as const)('repeats a successful claim at growing intervals, with %j', async (options, seconds) => {
    const { announce, clock, calls, finish } = setUp(options)
    await announce(ip(1))
    for (let i = 0; i < 170; i++) {
      await finish()
      await clock.advanceAsync(1000)
    }
    expect(calls.map(call => call.at / 1000)).toEqual(seconds)
  })

  it('stops claiming during a handover, and releases on close', async () => {
    const { announcer, announce, clock, finish, texts } = setUp()
    await announce(ip(1))
    await finish()
    announcer.prepareShutdown?.()
    announcer.reannounce?.()
    await clock.advanceAsync(600_000)
    expect(texts()).toEqual(['claim 10.0.0.1'])
    const closed = announcer.close()
    await finish()
    await closed
    expect(texts()).toEqual(['claim 10.0.0.1', 'release 10.0.0.1'])
  })

  it('closes after timeoutMs if a release hangs, and makes no further calls', async () => {
    const { announcer, announce, clock, calls, finish, texts } = setUp({ concurrency: 1 })
    await announce(ip(1), ip(2))
    await finish()
    await finish()
    let isClosed = false
    void announcer.close().then(() => {
      isClosed = true
    })
    await clock.advanceAsync(9999)
    expect(isClosed).toBe(false)
    await clock.advanceAsync(1)
    expect([isClosed, calls.at(-1)?.signal.aborted]).toEqual([true, true])
    await finish(new Error('aborted'))
    await clock.advanceAsync(600_000)
    expect(texts().slice(2)).toEqual(['release 10.0.0.1'])
  })

  it('keeps claiming if a listener throws', async () => {
    const { announcer, announce, finish, texts } = setUp({ concurrency: 1 })
    announcer.events.on('announcement:changed', () => {
      throw new Error('bug')
    })
    await announce(ip(1), ip(2))
    await finish()
    expect(texts()).toHaveLength(2)
  })

  it('claims prefixes on each node with speakers: each', async () => {
    const { announcer, announce, texts } = setUp({ speakers: 'each', families: [6] })
    await announce({ ...ip(1), address: 'fd00::/64' })
    expect(announcer).toMatchObject({ speakers: 'each', advertises: 'bgp', families: [6] })
    expect(texts()).toEqual(['claim fd00::/64'])
  })

  it.each([
    [{ relase: () => {} }, 'relase is not an option; did you mean release?'],
    [{ claim: undefined }, 'claim must be a function'],
    [{ name: 'My API' }, 'name must be lower-case'],
    [{ concurrency: 0 }, 'concurrency must be a positive integer'],
    [{ timeoutMs: Number.POSITIVE_INFINITY }, 'timeoutMs must be a positive number'],
    [{ refreshMs: 0 }, 'refreshMs must be false or'],
    [{ families: [] }, 'families must be'],
  ])('rejects the options %o', (options: object, message) => {
    expect(() => setUp(options)).toThrow(message)
  })
})
