import { type Icmp6, type LinkAddress, parseAddress } from '@carillon/runtime'
import { FakeClock, MemoryNetwork, RecordingLogger } from '@carillon/runtime/testing'
import { describe, expect, it } from 'vitest'
import { pool } from '../../../../../model/src/test-support/service-fixtures.ts'
import { HostPrefixes } from './host-prefixes.ts'
import { readAdvertisedPrefixes } from './router-messages.ts'

const [a, b, c] = ['2001:db8:a::', '2001:db8:b::', '2001:db8:c::'] as const
const pools = [{ ...pool('home', ['::1:0/112']), prefixOf: 'eth0' }]
/** Longer than any probe. */
const settleMs = 60_000

/** A router advertisement with a valid lifetime of 200 seconds for each prefix. */
const advertisement = (prefixes: readonly string[], preferredSeconds = 100): Uint8Array =>
  Uint8Array.of(
    134,
    ...new Uint8Array(15),
    ...prefixes.flatMap(prefix => [
      ...[3, 4, 64, 0xc0, 0, 0, 0, 200, 0, 0, 0, preferredSeconds, 0, 0, 0, 0],
      ...parseAddress(prefix),
    ]),
  )

const slaac = (prefix: string): LinkAddress => ({ ...fixed(prefix), dynamic: true })
const fixed = (prefix: string): LinkAddress => ({
  address: `${prefix}7`,
  prefixLength: 64,
  scope: 'global',
  usable: true,
})

/** Answers each solicitation after a delay. */
interface Router {
  prefixes: readonly string[]
  solicitations: number
  readonly socket: Icmp6
}

/** A host with these addresses on a segment with routers. */
function segment(addresses: readonly LinkAddress[]) {
  const clock = new FakeClock()
  const log = new RecordingLogger()
  const network = new MemoryNetwork({ clock, random: () => 0.5 })
  const host = network.host('host', '192.0.2.1')
  host.setLink({ name: 'eth0', addresses })
  const tracker = new HostPrefixes({ network: host, clock, log, changed: () => {} })
  tracker.setLinks(host.interfaces())
  const addRouter = async (number: number, prefix: string, source = `fe80::${number}`): Promise<Router> => {
    const station = network.host(`router-${number}`, `192.0.2.${100 + number}`)
    station.setLink({
      name: 'eth0',
      addresses: [{ address: source, prefixLength: 64, scope: 'link', usable: true }],
    })
    const socket = await station.icmp6(station.interfaces()[0]?.index ?? 0, [133])
    const router: Router = { prefixes: [prefix], solicitations: 0, socket }
    socket.receive(() => {
      router.solicitations++
      clock.after(1000 * number, () => socket.send('ff02::1', advertisement(router.prefixes)))
    })
    return router
  }
  const restart = (router: Router, prefix: string): void => {
    router.prefixes = [prefix]
    router.socket.send('ff02::1', advertisement(router.prefixes))
  }
  /** The prefixes in their order, each with its state, after this time. */
  const after = async (ms: number): Promise<readonly string[]> => {
    await clock.advanceAsync(0)
    await clock.advanceAsync(ms)
    return (tracker.prefixes.get('eth0') ?? []).map(one => `${one} ${tracker.states.get(one) ?? 'unknown'}`)
  }
  return { clock, log, host, tracker, addRouter, restart, after }
}

describe('the prefixes of a host', () => {
  it('expire as soon as a restarted router advertises another one, and come first when they return', async () => {
    const { tracker, addRouter, restart, after } = segment([slaac(a), slaac(b)])
    const router = await addRouter(1, a)
    tracker.setPools(pools)
    expect(await after(settleMs)).toEqual([`${a} advertised`, `${b} expired`])
    restart(router, b)
    expect(await after(100)).toEqual([`${b} advertised`, `${a} expired`])
    await after(settleMs)
    restart(router, a)
    expect(await after(100)).toEqual([`${a} advertised`, `${b} expired`])
  })

  it('expire if the router replaces them during a probe', async () => {
    const { tracker, addRouter, restart, after } = segment([slaac(a), slaac(b)])
    const router = await addRouter(1, a)
    tracker.setPools(pools)
    await after(2000)
    restart(router, b)
    expect(await after(settleMs)).toEqual([`${b} advertised`, `${a} expired`])
  })

  it('expire if the router switches back during a probe', async () => {
    const { tracker, addRouter, restart, after } = segment([slaac(b), slaac(a)])
    const router = await addRouter(1, a)
    tracker.setPools(pools)
    for (const prefix of [b, a]) {
      await after(2000)
      restart(router, prefix)
    }
    expect(await after(settleMs)).toEqual([`${a} advertised`, `${b} expired`])
  })

  it('stay current for two routers, in an order that does not depend on which answers first', async () => {
    const { tracker, addRouter, restart, after } = segment([slaac(a), slaac(b), slaac(c)])
    const [fast, slow] = [await addRouter(1, b), await addRouter(3, a)]
    tracker.setPools(pools)
    expect(await after(settleMs)).toEqual([`${a} advertised`, `${b} advertised`, `${c} expired`])
    restart(fast, c)
    expect(await after(settleMs)).toEqual([`${a} advertised`, `${c} advertised`, `${b} expired`])
    const { solicitations } = slow
    restart(slow, a)
    await after(settleMs)
    expect(slow.solicitations).toBe(solicitations)
  })

  it('stay expired when the replacement is withdrawn', async () => {
    const { tracker, addRouter, after } = segment([slaac(a), slaac(b)])
    const router = await addRouter(1, b)
    tracker.setPools(pools)
    await after(settleMs)
    router.socket.send('ff02::1', advertisement([b], 0))
    expect(await after(settleMs)).toContain(`${a} expired`)
  })

  it('do not expire if they are static', async () => {
    const { tracker, addRouter, after } = segment([fixed(a), slaac(b)])
    await addRouter(1, b)
    tracker.setPools(pools)
    expect(await after(settleMs)).toEqual([`${a} unknown`, `${b} advertised`])
  })

  it('do not expire for a prefix that the host lacks, nor for a sender without a link-local address', async () => {
    const { tracker, addRouter, after } = segment([slaac(a), slaac(b)])
    await addRouter(1, c)
    await addRouter(2, b, `${b}1`)
    tracker.setPools(pools)
    expect(await after(settleMs)).toEqual([`${a} unknown`, `${b} unknown`])
  })

  it('do not expire where the socket cannot be opened, which is logged once', async () => {
    const { tracker, host, log, after } = segment([slaac(a), slaac(b)])
    host.icmp6 = () => Promise.reject(new Error('EPERM'))
    tracker.setPools(pools)
    await after(0)
    tracker.setLinks(host.interfaces())
    expect(await after(settleMs)).toEqual([`${a} unknown`, `${b} unknown`])
    expect(log.lines.map(({ level }) => level)).toEqual(['warn'])
  })

  it('are solicited only while a pool names the interface', async () => {
    const { clock, tracker, addRouter, after } = segment([slaac(a)])
    const router = await addRouter(1, a)
    await after(settleMs)
    expect(router.solicitations).toBe(0)
    tracker.setPools(pools)
    await after(100)
    tracker.setPools([])
    await after(settleMs)
    expect([router.solicitations, clock.pending]).toEqual([1, 0])
  })
})

it('a router advertisement yields its global prefixes, and none if it is invalid', () => {
  const message = advertisement([a, 'fd00:1::', b])
  expect([...readAdvertisedPrefixes(message).keys()]).toEqual([a, b])
  expect([...readAdvertisedPrefixes(advertisement([a], 0))]).toEqual([[a, false]])
  const invalid = [message.subarray(0, -1), message.with(1, 1), message.with(49, 0), advertisement([a], 201)]
  expect(invalid.map(bytes => readAdvertisedPrefixes(bytes).size)).toEqual([0, 0, 0, 0])
})
