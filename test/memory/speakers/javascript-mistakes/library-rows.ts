// The mistakes for groups and for the main entry point. `as never` stands for a program without types.
import { type Group, join, TokenRefused } from '@carillon/group'
import { FakeClock, MemoryNetwork, RecordingLogger, seededRandom } from '@carillon/runtime/testing'
import {
  bgp,
  createSpeaker,
  defineAnnouncer,
  followInformer,
  type HeldAddress,
  holdAddress,
  informerSource,
  type VipSpeaker,
} from '@carillon/speaker'
import { Address4, Address6 } from 'ip-address'
import { expect, expectTypeOf, vi } from 'vitest'

const vip = '10.0.0.100'
const claim = async (): Promise<void> => {}
const informer = { on() {}, off() {}, list: () => [], async start() {}, async stop() {} }

/** One simulated host. */
class Host {
  readonly clock = new FakeClock()
  readonly log = new RecordingLogger()
  readonly warn = vi.spyOn(this.log, 'warn')
  readonly #options = {
    name: 'a',
    clock: this.clock,
    log: this.log,
    random: seededRandom(1),
    network: new MemoryNetwork({ clock: this.clock, random: seededRandom(2) }).host('a', '10.0.0.1'),
  }
  readonly #announcers = [defineAnnouncer({ name: 'test', claim })]

  group(options: object = {}): Promise<Group> {
    return join({ ...this.#options, ...options })
  }

  speaker(options: object = {}): Promise<VipSpeaker> {
    return createSpeaker({ ...this.#options, announcers: this.#announcers, ...options })
  }

  hold(options: object = {}): Promise<HeldAddress> {
    return holdAddress(vip, { ...this.#options, announcers: this.#announcers, ...options })
  }

  /** Advances the clock until the action has ended. */
  async run(action: Action): Promise<unknown> {
    let isSettled = false
    const result = (async () => action(this))()
    void Promise.allSettled([result]).then(() => {
      isSettled = true
    })
    while (!isSettled) await this.clock.advanceAsync(10)
    return result
  }
}

type Action = (host: Host) => unknown
type Check = () => Promise<void>

const gives =
  (expected: unknown, action: Action): Check =>
  async () =>
    expect(await new Host().run(action)).toEqual(expected)
const refuses =
  (text: string, action: Action, code?: string): Check =>
  () =>
    expect(new Host().run(action)).rejects.toMatchObject({
      message: expect.stringContaining(text),
      ...(code ? { code } : { name: 'TypeError' }),
    })
const warns =
  (text: string, action: Action): Check =>
  async () => {
    const host = new Host()
    await host.run(action)
    expect(
      host.warn.mock.calls.filter(call => call.some(part => JSON.stringify(part).includes(text))),
    ).toHaveLength(1)
  }

const group =
  (use: (group: Group) => unknown, options?: object): Action =>
  async host => {
    const joined = await host.group(options)
    joined.answer(question => question)
    joined.handle('echo', request => request)
    return use(joined)
  }
const speaker =
  (use: (speaker: VipSpeaker) => unknown): Action =>
  async host =>
    use(await host.speaker())
const leftGroup = (use: (group: Group) => unknown): Action => group(g => g.close().then(() => use(g)))
const closedSpeaker = (use: (speaker: VipSpeaker) => unknown): Action =>
  speaker(async s => {
    s.setAddresses([vip])
    await s.ready
    await s.close()
    return use(s)
  })

async function useAddressObjects(s: VipSpeaker): Promise<void> {
  const acquired = new Promise(resolve => {
    s.on('acquired', event => {
      expectTypeOf(event.address).toEqualTypeOf<string>()
      resolve(event)
    })
  })
  const invalid = s.setAddresses([
    new Address4(vip),
    '10.0.0.101',
    { address: new Address6('FD00:0::1') },
    { key: 'pair', addresses: ['10.0.0.102', new Address6('fd00::2')] },
  ])
  expect(invalid).toEqual([])
  await acquired
  expect(s.states.map(({ key }) => key).sort()).toEqual([vip, '10.0.0.101', 'fd00::1', 'pair'])
  expect(s.state(new Address6('fd00::2'))?.addresses).toEqual(['10.0.0.102', 'fd00::2'])
  expect(s.owner(new Address4(vip))).toBe('a')
  expect(s.explain(new Address4(vip))?.owner).toBe('a')
}

const numeric = 'a numeric string'
const misspelled = 'a misspelled option'
const twice = 'a second close'
const late = 'a call after close'

// biome-ignore format: one row per line
const rows: [call: string, mistake: string, check: Check][] = [
  ['join', numeric, refuses('bind', h => h.group({ bind: { port: '7947' } }))],
  ['join', 'text for a quorum', refuses('quorum', h => h.group({ quorum: '2' }))],
  ['join', misspelled, refuses('peers', h => h.group({ peer: [] }))],
  ['join', 'the option key of a speaker', refuses('keyFile', h => h.group({ key: 'secret' }))],
  ['join', 'a misspelled quorum', refuses('did you mean "quorum"', h => h.group({ qourum: 3 }))],
  ['join', 'a misspelled field of leases', refuses('did you mean "namespace"', h => h.group({ leases: { namespce: 'a' } }))],
  ['join', 'text for options', refuses('join: options', () => join('a' as never))],
  ['group.owner', 'a number for text', warns('key must be', group(g => [g.owner(1 as never), g.owner(2 as never)]))],
  ['group.owner', 'no key', refuses('key must be', group(g => g.owner(undefined as never)))],
  ['group.owners', numeric, gives(['a'], group(g => g.owners('key', '1' as never)))],
  ['group.lead', numeric, refuses('priority', group(g => g.lead('task', claim, { priority: '1' as never })))],
  ['group.lead', misspelled, refuses('"stiky"', group(g => g.lead('task', claim, { stiky: true } as never)))],
  ['group.lead', late, refuses('has left', leftGroup(g => g.lead('task', claim)), 'GROUP_LEFT')],
  ['group.leader', 'a number for text', refuses('task must be', group(g => g.leader(1 as never)))],
  ['group.setPriority', numeric, refuses('priority', group(g => g.setPriority('task', '1' as never)))],
  ['group.handOver', 'no task', refuses('task must be', group(g => g.handOver(undefined as never)))],
  ['group.handOver', misspelled, refuses('"too"', group(g => g.handOver('task', { too: 'b' } as never)))],
  ['group.handOver', late, refuses('has left', leftGroup(g => g.handOver('task')), 'GROUP_LEFT')],
  ['group.setReady', 'text for a switch', refuses('setReady', group(g => g.setReady('false' as never)))],
  ['group.setReady', late, gives(undefined, leftGroup(g => g.setReady(false)))],
  ['group.setData', 'text for an object', refuses('data', group(g => g.setData('a' as never)))],
  ['group.setData', late, gives(undefined, leftGroup(g => g.setData({})))],
  ['group.send', 'bytes for JSON', warns('message is sent as JSON', group(g => g.send('a', Buffer.of(1))))],
  ['group.send', late, gives(false, leftGroup(g => g.send('a', 1)))],
  ['group.broadcast', late, gives(false, leftGroup(g => g.broadcast(1)))],
  ['group.ask', numeric, gives(7, group(g => g.ask('a', 7, { timeoutMs: '500' as never })))],
  ['group.ask', 'a time with a unit', refuses('timeoutMs', group(g => g.ask('a', 7, { timeoutMs: '5s' as never })))],
  ['group.ask', 'a number for options', refuses('options must be an object', group(g => g.ask('a', 7, 500 as never)))],
  ['group.ask', 'a controller for a signal', refuses('signal must be', group(g => g.ask('a', 7, { signal: new AbortController() as never })))],
  ['group.ask', misspelled, refuses('timeout', group(g => g.ask('a', 7, { timeout: 5 } as never)))],
  ['group.ask', late, refuses('has left', leftGroup(g => g.ask('a', 7)), 'GROUP_LEFT')],
  ['group.request', misspelled, refuses('timeout', group(g => g.request('a', 'echo', 7, { timeout: 5 } as never)))],
  ['group.requestAll', misspelled, refuses('timeout', group(g => g.requestAll('echo', 7, { timeout: 5 } as never)))],
  ['group.requestAll', late, refuses('has left', leftGroup(g => g.requestAll('echo', 7)), 'GROUP_LEFT')],
  ['group.answer', 'a name for a function', refuses('handler', group(g => g.answer('size' as never)))],
  ['group.handle', 'a function for a name', refuses('name', group(g => g.handle(claim as never, claim)))],
  ['group.waitForQuorum', misspelled, refuses('singal', group(g => g.waitForQuorum({ singal: 1 } as never), { quorum: 1 }))],
  ['group.close', twice, gives(undefined, leftGroup(g => g.close()))],
  ['TokenRefused', numeric, refuses('token', () => new TokenRefused('5' as never))],
  ['createSpeaker', 'text for bytes', gives('a', async h => (await h.speaker({ key: Buffer.alloc(32, 7).toString('base64') })).name)],
  ['createSpeaker', numeric, refuses('holdDownMs', h => h.speaker({ holdDownMs: '500' }))],
  ['createSpeaker', misspelled, refuses('"keyfile"', h => h.speaker({ keyfile: 'a' }))],
  ['createSpeaker', 'text for a switch', refuses('sticky must be', h => h.speaker({ sticky: 'false' }))],
  ['createSpeaker', 'a number for a switch', refuses('spread must be', h => h.speaker({ spread: 1 }))],
  ['createSpeaker', 'switches, and an unknown option that is undefined', gives('a', async h => (await h.speaker({ sticky: false, ignoreExcludeLb: true, site: undefined })).name)],
  ['createSpeaker', 'null for options', refuses('createSpeaker: options', () => createSpeaker(null as never))],
  ['speaker.setAddresses', 'objects of ip-address', gives(undefined, speaker(useAddressObjects))],
  ['speaker.setAddresses', 'an object with a prefix', gives(["must be an IP address, not '10.0.0.0/24'"], speaker(s => s.setAddresses([new Address4('10.0.0.0/24')]).map(({ message }) => message)))],
  ['speaker.setAddresses', 'text for a list', refuses('addresses must be', speaker(s => s.setAddresses(vip as never)))],
  ['speaker.setAddresses', 'an entry for a list', refuses('addresses must be', speaker(s => s.setAddresses({ address: vip } as never)))],
  ['speaker.setAddresses', numeric, gives([], speaker(s => s.setAddresses([vip], { revision: '5' })))],
  ['speaker.setAddresses', 'a number for options', refuses('options must be an object', speaker(s => s.setAddresses([], 5 as never)))],
  ['speaker.setAddresses', misspelled, refuses('"revison"', speaker(s => s.setAddresses([], { revison: 5 } as never)))],
  ['speaker.setAddresses', late, gives([[], []], closedSpeaker(s => [s.setAddresses([vip]), s.held]))],
  ['speaker.setNodes', 'names for nodes', refuses('nodes must be', speaker(s => s.setNodes(['a'] as never)))],
  ['speaker.setNodes', misspelled, refuses('labels', speaker(s => s.setNodes([{ name: 'a', label: {} }] as never)))],
  ['speaker.setNodes', late, gives(undefined, closedSpeaker(s => s.setNodes([{ name: 'b', address: '10.0.0.2' }])))],
  ['speaker.setPeers', numeric, refuses('peers[0].asn', async h => (await h.speaker({ announcers: [bgp({ asn: 1 })] })).setPeers([{ address: '10.0.0.2', asn: '2' as never }]), 'BAD_OPTIONS')],
  ['speaker.state', 'a number for text', refuses('keyOrAddress', speaker(s => s.state(5 as never)))],
  ['speaker.state', late, gives(undefined, closedSpeaker(s => s.state(vip)))],
  ['speaker.owner', 'no key', refuses('keyOrAddress', speaker(s => s.owner(undefined as never)))],
  ['speaker.explain', 'no key', refuses('keyOrAddress', speaker(s => s.explain(undefined as never)))],
  ['speaker.status', late, gives('a', closedSpeaker(s => s.status().node))],
  ['speaker.previewDrain', late, gives([], closedSpeaker(s => s.previewDrain()))],
  ['speaker.drain', late, gives(undefined, closedSpeaker(s => s.drain()))],
  ['speaker.undrain', late, gives(undefined, closedSpeaker(s => s.undrain()))],
  ['speaker.close', twice, gives(undefined, closedSpeaker(s => s.close()))],
  ['speaker.close', misspelled, refuses('restat', speaker(s => s.close({ restat: true } as never)))],
  ['speaker.close', 'text for a switch', refuses('restart must be true or false', speaker(s => s.close({ restart: 'true' as never })))],
  ['speaker.close', 'the argument of a listener', gives([undefined, undefined], speaker(s => Promise.all([s.close('SIGTERM' as never), s.close(new Event('abort') as never)])))],
  ['holdAddress', numeric, refuses('stallTimeoutMs', h => h.hold({ stallTimeoutMs: '500' }))],
  ['holdAddress', misspelled, refuses('"healthcheck"', h => h.hold({ healthcheck: claim }))],
  ['holdAddress', twice, gives(false, h => h.hold().then(held => held.close().then(held.close).then(() => held.isAnnounced)))],
  ['defineAnnouncer', numeric, refuses('timeoutMs', () => defineAnnouncer({ name: 'a', claim, timeoutMs: '5' as never }), 'BAD_OPTIONS')],
  ['defineAnnouncer', misspelled, refuses('relase', () => defineAnnouncer({ name: 'a', claim, relase: claim } as never), 'BAD_OPTIONS')],
  ['defineAnnouncer', 'no definition', refuses('definition', () => defineAnnouncer(undefined as never))],
  ['bgp of carillon', numeric, refuses('asn', () => bgp({ asn: '1' as never, peers: [{ address: '10.0.0.2', asn: 2 }] }), 'BAD_OPTIONS')],
  ['bgp of carillon', misspelled, refuses('"peer"', () => bgp({ peer: [] } as never))],
  ['bgp of carillon', 'a misspelled field of bfd', refuses('"receiveInterval"', () => bgp({ asn: 1, peers: [{ address: '10.0.0.2', asn: 2, bfd: { recieveInterval: 100 } as never }] }))],
  ['bgp of carillon', 'text for a switch', refuses('peers[0].bfd', () => bgp({ asn: 1, peers: [{ address: '10.0.0.2', asn: 2, bfd: 'false' as never }] }), 'BAD_OPTIONS')],
  ['followInformer', 'no informer', refuses('informer must be', () => followInformer(undefined as never, claim))],
  ['followInformer', 'no listener', warns('onList', ({ log }) => followInformer(informer, undefined as never, { log }).close())],
  ['followInformer', misspelled, refuses('"logger"', () => followInformer(informer, claim, { logger: console } as never))],
  ['informerSource', 'an informer without its kind', refuses('kind', () => informerSource([informer] as never))],
]

export const libraryRows: { call: string; mistake: string; check: () => Promise<void> | void }[] = rows.map(
  ([call, mistake, check]) => ({ call, mistake, check }),
)
