import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { inspect } from 'node:util'
import {
  deriveMetalLBKey,
  Gossip,
  HostMonitor,
  KeyFile,
  Keyring,
  parseKeyFile,
  parseKeys,
  parseMemberlistConfig,
} from '@carillon/gossip'
import { FakeClock, MemoryNetwork, RecordingLogger, seededRandom } from '@carillon/runtime/testing'
import { expect, vi } from 'vitest'
import { js, type Row } from './row.ts'

const textOf = (bytes: Uint8Array = new Uint8Array()): string => Buffer.from(bytes).toString()
const base64Key = 'abcdefghijklmnopqrstuw=='
const keyBytes = Uint8Array.from(Buffer.from(base64Key, 'base64'))
const derivedKeyring = (): Keyring => new Keyring([deriveMetalLBKey(Buffer.from(base64Key)) as Uint8Array])
const memberlistFile = JSON.stringify({
  TCPTimeout: '5s',
  PushPullInterval: '30s',
  ProbeTimeout: '250ms',
  ProbeInterval: '1s',
  GossipInterval: '200ms',
  GossipToTheDeadTime: '30s',
  QueueCheckInterval: '30s',
})
const tooLarge = (): Uint8Array => new Uint8Array(21 * 1024 * 1024)
const fail = (): never => {
  throw new Error('a bug in the program')
}

/** Simulated members m1, m2 and so on, with one log. */
class Cluster {
  readonly clock = new FakeClock()
  readonly #log = new RecordingLogger()
  readonly #network = new MemoryNetwork({ clock: this.clock, random: seededRandom(1) })
  #hosts = 0

  get warnings(): string {
    return inspect(
      this.#log.lines.filter(({ level }) => level === 'warn' || level === 'error'),
      { depth: 4 },
    )
  }

  #nextHost(): Parameters<typeof HostMonitor.open>[0] {
    const n = ++this.#hosts
    return {
      network: this.#network.host(`m${n}`, `10.0.0.${n}`),
      clock: this.clock,
      random: seededRandom(n),
      log: this.#log,
    }
  }

  create(options: object = {}): Promise<Gossip> {
    return Gossip.create({
      ...this.#nextHost(),
      name: `m${this.#hosts}`,
      advertise: { address: `10.0.0.${this.#hosts}` },
      ...options,
    })
  }

  monitor(options: object = {}): Promise<HostMonitor> {
    return HostMonitor.open({ ...this.#nextHost(), ...options })
  }

  keyFile(options: object = {}): Promise<KeyFile> {
    const read = async (): Promise<Uint8Array> => Buffer.from(base64Key)
    return KeyFile.open({
      path: 'gossip.key',
      keyring: new Keyring(),
      clock: this.clock,
      log: this.#log,
      read,
      ...options,
    })
  }

  /** Starts m1 and m2, and expects them to join. `received` has the messages to m2. */
  async pair(first: object = {}, second: object = {}): Promise<{ a: Gossip; b: Gossip; received: string[] }> {
    const a = await this.create(first)
    const b = await this.create({ join: ['10.0.0.1'], ...second })
    const received: string[] = []
    b.receive(message => received.push(textOf(message)))
    await this.clock.advanceAsync(2000)
    expect([...b.alive()].sort()).toEqual(['m1', 'm2'])
    return { a, b, received }
  }

  async run<T>(result: T): Promise<Awaited<T>> {
    return (await Promise.all([result, this.clock.advanceAsync(2000)]))[0]
  }
}

const row = (call: string, mistake: string, check: (cluster: Cluster) => unknown): Row => ({
  call,
  mistake,
  check: async () => void (await check(new Cluster())),
})

const refusedOptions: readonly (readonly [object, string])[] = [
  [{ profile: 'LAN' }, 'profile is one of'],
  [{ keyfile: 'gossip.key' }, 'unknown option "keyfile"; did you mean "keyFile"'],
  [{ secretKey: base64Key }, 'unknown option "secretKey"'],
  [{ keyring: [base64Key] }, 'keyring must be a Keyring'],
  [{ key: '' }, 'key must be'],
  [{ key: base64Key, keyFile: 'gossip.key' }, 'key and keyFile cannot be combined'],
  [{ keyFile: 'missing.key' }, 'the key file missing.key cannot be read'],
  [{ bind: '10.0.0.1:7946' }, 'bind must be an object'],
  [{ bind: { host: '10.0.0.1', port: 7946 } }, 'did you mean "address"'],
  [{ settings: { probeIntervalMs: '1s' } }, 'settings.probeIntervalMs must be a number'],
  [{ seeds: [] }, 'did you mean "join"'],
  [{ settings: { probeIntervalMS: 500 } }, 'did you mean "probeIntervalMs"'],
  [{ settings: 'lan' }, 'settings must be an object'],
  [{ settings: { enableCompression: 'false' } }, 'enableCompression must be true or false'],
  [{ advertise: { host: '10.0.0.1' } }, 'did you mean "address"'],
  [{ verifyIncoming: 'false' }, 'verifyIncoming must be true or false'],
  [{ takePart: 0 }, 'takePart must be true or false'],
  [{ stallTimeoutMs: '5000' }, 'stallTimeoutMs must be'],
  [{ meta: { role: 'web' } }, 'meta must be a Uint8Array'],
]

const keyCalls: Readonly<Record<string, (text: never) => unknown>> = {
  'new Keyring': text => new Keyring([text]),
  'keyring.add': text => new Keyring().add(text),
  'keyring.use': text => new Keyring([keyBytes]).use(text),
  'keyring.has': text => new Keyring([keyBytes]).has(text),
  'keyring.remove': text => new Keyring([keyBytes]).remove(text),
  deriveMetalLBKey,
  parseKeyFile,
}

export const gossipRows: Row[] = [
  ...refusedOptions.map(([options, message]) =>
    row('Gossip.create', JSON.stringify(options), cluster =>
      expect(cluster.create(options)).rejects.toThrow(message),
    ),
  ),
  ...Object.entries(keyCalls).map(([call, run]) =>
    row(call, 'text for bytes', () => {
      const message = expect.stringMatching(/^the (key|secret) must be a Uint8Array/)
      expect(() => run(js('sixteen letters!'))).toThrow(expect.objectContaining({ code: 'BAD_KEY', message }))
    }),
  ),
  row('new Keyring', 'an array for bytes', () =>
    expect(new Keyring([js([...keyBytes])]).primary).toEqual(keyBytes),
  ),
  row('parseKeys', 'text for bytes', () => expect(parseKeys(js(base64Key))).toEqual([keyBytes])),
  row('parseKeyFile', 'base64 text for bytes', () => expect(parseKeyFile(js(base64Key))).toEqual(keyBytes)),
  row('Gossip.create', 'key, as for a speaker', cluster =>
    cluster.pair({ key: base64Key }, { keyring: derivedKeyring() }),
  ),
  row('Gossip.create', 'keyFile, as for a speaker', async cluster => {
    const folder = mkdtempSync(join(tmpdir(), 'carillon-key-'))
    try {
      const keyFile = join(folder, 'gossip.key')
      writeFileSync(keyFile, base64Key)
      await cluster.pair({ keyFile }, { keyring: derivedKeyring() })
    } finally {
      rmSync(folder, { recursive: true })
    }
  }),
  row('Gossip.create', 'both key and keyring', async cluster => {
    const keyring = new Keyring([keyBytes])
    await cluster.create({ key: base64Key, keyring })
    await cluster.clock.advanceAsync(130_000)
    expect(keyring.keys).toEqual([keyBytes, derivedKeyring().primary])
    expect(cluster.warnings).toContain('only decrypts')
  }),
  row('Gossip.create', 'a numeric string as the port, and text for the join list', async cluster => {
    const { a } = await cluster.pair({ bind: { port: '7000' } }, { join: '10.0.0.1:7000' })
    expect(a.local).toEqual({ address: '10.0.0.1', port: 7000 })
  }),
  row('Gossip.create', 'the result of parseMemberlistConfig', cluster =>
    cluster.create(parseMemberlistConfig(memberlistFile)),
  ),
  row('Gossip.create', 'a listener that throws, and no log', async cluster => {
    const printed = vi.spyOn(console, 'error').mockImplementation(() => {})
    try {
      const { a, b } = await cluster.pair({}, { log: undefined })
      b.receive(fail)
      await cluster.run(a.send('m2', keyBytes))
      expect(printed.mock.calls.map(([, { err }]) => err.message)).toEqual(['a bug in the program'])
    } finally {
      printed.mockRestore()
    }
  }),
  row('delegate.localState', 'a state that is too large', async cluster => {
    await cluster.pair({ delegate: { localState: tooLarge } })
    expect(cluster.warnings.match(/localState is too large/g)).toHaveLength(1)
  }),
  row('delegate.localState', 'text for bytes', async cluster => {
    const states = new Set<string>()
    const mergeRemoteState = (state: Uint8Array): unknown => states.add(textOf(state))
    await cluster.pair({ delegate: { localState: () => 'state' } }, { delegate: { mergeRemoteState } })
    expect([...states]).toEqual(['state'])
  }),
  ...['localState', 'mergeRemoteState'].map(hook =>
    row(`delegate.${hook}`, 'an exception', async cluster => {
      await cluster.pair({ delegate: { [hook]: fail } }, { delegate: { localState: () => keyBytes } })
      expect(cluster.warnings).toContain('a bug in the program')
    }),
  ),
  row('gossip.publish', 'text for bytes', async cluster => {
    const { a, b } = await cluster.pair({}, { meta: 'role=db' })
    await cluster.run(a.publish(js('role=web')))
    expect(b.members().map(({ meta }) => textOf(meta))).toEqual(['role=web', 'role=db'])
  }),
  row('gossip.broadcast', 'text for bytes', async cluster => {
    const { a, received } = await cluster.pair()
    await cluster.run(a.broadcast(js('héllo')))
    expect(received).toEqual(['héllo'])
  }),
  ...(['send', 'tell'] as const).map(method =>
    row(`gossip.${method}`, 'text for bytes', async cluster => {
      const { a, received } = await cluster.pair()
      expect(await cluster.run(a[method]('m2', js('héllo')))).toBe(true)
      expect(received).toEqual(['héllo'])
    }),
  ),
  row('gossip.send', 'an object for bytes', async cluster => {
    const { a } = await cluster.pair()
    expect(await a.send('m2', js({}))).toBe(false)
    expect(cluster.warnings).toContain('message must be a Uint8Array')
  }),
  row('gossip.send', 'a message that is too large', async cluster => {
    const { a } = await cluster.pair()
    expect(await cluster.run(a.send('m2', tooLarge()))).toBe(false)
    expect(cluster.warnings).toContain('MESSAGE_TOO_LARGE')
    await expect(cluster.run(a.tell('m2', tooLarge(), { reliable: true }))).rejects.toMatchObject({
      code: 'MESSAGE_TOO_LARGE',
    })
  }),
  row('gossip.tell', 'a misspelled option, and text for a switch', async cluster => {
    const { a, received } = await cluster.pair()
    await expect(a.tell('m2', keyBytes, js({ relaible: true }))).rejects.toThrow('did you mean "reliable"')
    await expect(a.tell('m2', keyBytes, { reliable: js('no') })).rejects.toThrow(
      'reliable must be true or false',
    )
    await cluster.run(a.tell('m2', Buffer.from('valid'), { reliable: false }))
    expect(received).toEqual(['valid'])
  }),
  row('gossip.takePart', 'text for a switch', async cluster => {
    const { a } = await cluster.pair()
    expect(() => a.takePart(js('false'))).toThrow('takePart takes true or false')
  }),
  row('gossip.join', 'an array of targets', async cluster => {
    const { a } = await cluster.pair()
    expect(await cluster.run(a.join(js(['10.0.0.2'])))).toBe(1)
  }),
  row('gossip.leave', 'a numeric string', async cluster => {
    const { a, b } = await cluster.pair()
    await cluster.run(a.leave(js('100')))
    expect([...b.alive()]).toEqual(['m2'])
  }),
  row('gossip.close', 'a second close, and calls after it', async cluster => {
    const { a, received } = await cluster.pair()
    await cluster.run(Promise.all([a.close(), a.close()]))
    await Promise.all([a.close(), a.leave(), a.nameSettled(), a.joinListResolved()])
    a.publish(keyBytes)
    a.takePart(true)
    await cluster.run(a.broadcast(keyBytes))
    expect([await a.send('m2', keyBytes), await a.tell('m2', keyBytes), received]).toEqual([false, false, []])
    await expect(a.join('10.0.0.2')).rejects.toMatchObject({ code: 'MEMBER_LEFT' })
  }),
  row('KeyFile.open', 'text for bytes', cluster =>
    expect(cluster.keyFile({ read: async () => base64Key })).rejects.toThrow('the result of read must be'),
  ),
  row('KeyFile.open', 'no keyring', cluster =>
    expect(cluster.keyFile({ keyring: undefined })).rejects.toThrow('keyring must be'),
  ),
  row('KeyFile.open', 'a misspelled option', cluster =>
    expect(cluster.keyFile({ pollMS: 100 })).rejects.toThrow('did you mean "pollMs"'),
  ),
  row('KeyFile.open', 'an unknown format', cluster =>
    expect(cluster.keyFile({ format: 'MetalLB' })).rejects.toThrow("format must be 'keys' or 'metallb'"),
  ),
  row('KeyFile.open', 'a numeric string, and a second close', async cluster => {
    const read = vi.fn(async () => Buffer.from(base64Key))
    const file = await cluster.keyFile({ pollMs: '100', read })
    await cluster.clock.advanceAsync(150)
    await cluster.run(Promise.all([file.close(), file.close()]))
    expect(read).toHaveBeenCalledTimes(2)
  }),
  row('HostMonitor.open', 'an unknown profile', cluster =>
    expect(cluster.monitor({ fallbackProfile: 'LAN' })).rejects.toThrow('fallbackProfile is one of'),
  ),
  row('HostMonitor.open', 'a misspelled option', cluster =>
    expect(cluster.monitor({ keyFile: 'gossip.key' })).rejects.toThrow('did you mean "keyring"'),
  ),
  row('monitor.close', 'a second close, and a call after it', async cluster => {
    const monitor = await cluster.monitor()
    await monitor.close()
    await monitor.close()
    await cluster.run(monitor.follow([{ name: 'm2', at: { address: '10.0.0.2', port: 7946 } }]))
    expect([...monitor.silent()]).toEqual([])
  }),
]
