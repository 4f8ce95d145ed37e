import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { hostname, tmpdir } from 'node:os'
import { join as pathOf } from 'node:path'
import type { Endpoint } from '@carillon/runtime'
import { FakeClock, MemoryNetwork, RecordingLogger, seededRandom } from '@carillon/runtime/testing'
import { beforeEach, expect, it } from 'vitest'
import { join } from './join.ts'
import type { JoinOptions } from './join-options.ts'

let options: JoinOptions
let clock: FakeClock

beforeEach(() => {
  clock = new FakeClock()
  options = {
    name: 'a',
    network: new MemoryNetwork({ clock, random: seededRandom(1) }).host('a', '10.0.0.1'),
    bind: { address: '10.0.0.1', port: 7947 },
    clock,
    random: seededRandom(2),
    log: new RecordingLogger(),
  }
})

it('releases all resources and suggests another port if the port is in use', async () => {
  const { network, bind } = options as Required<JoinOptions> & { bind: Endpoint }
  await using _other = await network.datagrams(bind)
  const folder = await mkdtemp(pathOf(tmpdir(), 'carillon-join-'))
  try {
    const keyFile = pathOf(folder, 'keys')
    await writeFile(keyFile, Buffer.alloc(32, 7).toString('base64'))
    const joined = join({ ...options, keyFile })
    await expect(joined).rejects.toMatchObject({ code: 'EADDRINUSE' })
    await expect(joined).rejects.toThrow("bind: { address: '10.0.0.1', port: 7948 }")
    expect(clock.pending).toBe(0)
  } finally {
    await rm(folder, { recursive: true })
  }
})

// Invalid options that JavaScript callers or external configuration can pass.
const mistakes: readonly (readonly [given: Record<string, unknown>, expected: string])[] = [
  [{ name: '' }, "name must be a string such as 'worker-1', not ''"],
  [{ name: 5 }, "name must be a string such as 'worker-1', not 5"],
  [{ peers: '127.0.0.1' }, "peers is a list such as ['10.0.0.2', '10.0.0.3'], not '127.0.0.1'"],
  [{ peers: [undefined] }, "such as '10.0.0.2' or 'worker-2:7947', not undefined"],
  [{ peers: ['127.0.0.1:99999'] }, '127.0.0.1:99999 has the port 99999: ports are 1 to 65535'],
  [{ peers: ['[::1]:0'] }, 'has the port 0'],
  [{ peers: ['http://10.0.0.2'] }, 'not the URL http://10.0.0.2'],
  [{ peers: ['10.0.0.2, 10.0.0.3'] }, "not '10.0.0.2, 10.0.0.3'"],
  [{ peers: [''] }, "not ''"],
  [{ bind: 7947 }, "bind must be an endpoint such as { address: '0.0.0.0', port: 7947 }, not 7947"],
  [{ bind: { address: '0.0.0.0', port: 70_000 } }, 'not { address'],
  [{ bind: { host: '10.0.0.1', port: 7947 } }, 'not { host'],
  [{ quorum: 0 }, 'quorum must be a number of votes'],
  [{ log: 'debug' }, 'the option log must be'],
  [{ metrics: true }, 'the option metrics must be'],
  [{ data: 8080 }, 'data is an object such as { http: 8080 }, not 8080'],
  [{ data: { size: 1n } }, 'BigInt'],
  [{ profile: 'quick' }, 'profile is one of'],
]

it.each(mistakes)('rejects the invalid options %o immediately', async (given, expected) => {
  const { bind, network } = options as Required<JoinOptions> & { bind: Endpoint }
  await expect(join({ ...options, ...given })).rejects.toThrow(expected)
  await expect(join({ ...options, ...given })).rejects.toBeInstanceOf(TypeError)
  await using _same = await network.datagrams(bind)
  await using _streams = await network.listen(bind)
  expect(clock.pending).toBe(0)
})

it.each([
  ['seeds', 'peers'],
  ['keyfile', 'keyFile'],
])('rejects the misspelled option %s', async (typo, meant) => {
  await expect(join({ ...options, [typo]: 'x' })).rejects.toThrow(
    new TypeError(`join: unknown option "${typo}"; did you mean "${meant}"?`),
  )
})

it('accepts every form of peer address', async () => {
  const peers = [
    '10.0.0.2',
    '10.0.0.2:7000',
    'workers',
    'workers.default.svc:7947',
    'fd00::2',
    '[fd00::2]:7947',
    'b/10.0.0.2',
  ]
  const joining = join({ ...options, peers, resolve: async () => [] })
  await clock.advanceAsync(1000)
  const group = await joining
  expect(() => group.lead('', async () => {})).toThrow("such as 'mail-queue', not ''")
  expect(() => group.lead('mail', undefined as never)).toThrow('takes the function to run')
  const left = group.leave()
  await clock.advanceAsync(2000)
  await left
})

it('rejects an unknown option that resembles no option, and leaves the port free', async () => {
  const extra = { database: 'postgres' }
  await expect(join({ ...options, ...extra })).rejects.toThrow('unknown option "database"; the options are')
  await using _group = await join(options)
})

it('uses the defaults for an undefined name and for a bind without an address', async () => {
  await using group = await join({ ...options, name: undefined, bind: { port: 7000 } })
  expect(group.members).toMatchObject([{ name: hostname(), address: expect.stringMatching(/:7000$/) }])
})
