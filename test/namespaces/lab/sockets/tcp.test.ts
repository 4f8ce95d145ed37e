import { Socket } from 'node:net'
import { text } from 'node:stream/consumers'
import type { Endpoint, Md5Key, SocketOptions, Stream, Streams } from '@carillon/runtime'
import { signalOfHost } from '@carillon/runtime/unstable'
import { type ConnectOptions, systemNetwork } from '@carillon/sockets'
import { listeningSockets } from '@carillon/sockets/unstable'
import { afterAll, afterEach, beforeAll, beforeEach, expect, test } from 'vitest'
import { eventually } from '../../../support/eventually.ts'
import { cable, Namespace, ready } from '../../../support/lab/namespace.ts'
import { describeLab } from '../../../support/lab/needs.ts'

describeLab('TCP', [], () => {
  const network = systemNetwork()
  let left: Namespace
  let right: Namespace
  let listeners: Streams[]
  let streams: Stream[]

  async function listen(
    at: Endpoint,
    options: SocketOptions & { md5?: readonly Md5Key[] } = {},
  ): Promise<Streams> {
    const listener = await right.inside(() => network.listen(at, options))
    listeners.push(listener)
    listener.accept(stream => {
      streams.push(stream)
      stream.on('error', () => {})
      stream.end(`hello ${stream.remote.address}`)
    })
    return listener
  }

  /** Connects from the left namespace, and resolves with the server's greeting. */
  async function greeting(to: Endpoint, options: ConnectOptions = {}): Promise<string> {
    const stream = await left.inside(() => network.connect(to, options))
    streams.push(stream)
    stream.end()
    return text(stream)
  }

  /** Expects a connection attempt to time out. */
  const expectTimeout = (to: Endpoint, options: ConnectOptions = {}): Promise<void> =>
    expect(greeting(to, { timeoutMs: 700, ...options })).rejects.toMatchObject({ code: 'ETIMEDOUT' })

  beforeAll(async () => {
    left = new Namespace('left')
    right = new Namespace('right')
    cable(left, right, {
      a: ['10.0.0.1/24', '10.0.0.3/24', 'fe80::1/64', 'fd00::1/64'],
      b: ['10.0.0.2/24', 'fe80::2/64', 'fd00::2/64'],
    })
    await ready(left)
    await ready(right)
  })

  afterAll(() => {
    left.remove()
    right.remove()
  })

  beforeEach(() => {
    listeners = []
    streams = []
  })

  afterEach(async () => {
    right.leave()
    for (const stream of streams) stream.destroy()
    for (const listener of listeners) await listener[Symbol.asyncDispose]()
  })

  test('returns a node:net Socket with local and remote endpoints', async () => {
    const { local } = await listen({ address: '10.0.0.2', port: 0 })
    const stream = await left.inside(() =>
      network.connect(local, { from: { address: '10.0.0.3', port: 4321 } }),
    )
    streams.push(stream)
    expect(stream).toBeInstanceOf(Socket)
    expect(stream.local).toEqual({ address: '10.0.0.3', port: 4321 })
    expect(stream.remote).toEqual(local)
    stream.end()
    expect(await text(stream)).toBe('hello 10.0.0.3')
    const accepted = streams.find(other => other !== stream)
    expect(accepted?.remote).toEqual(stream.local)
    expect(accepted?.local).toEqual(local)
  })

  test('accepts IPv4 and IPv6 on ::, and reports IPv4 peers without the mapped prefix', async () => {
    const { local } = await listen({ address: '::', port: 0 })
    expect(await greeting({ address: '10.0.0.2', port: local.port })).toBe('hello 10.0.0.1')
    expect(await greeting({ address: 'fd00::2', port: local.port })).toBe('hello fd00::1')
  })

  test('accepts IPv4 on :: even with net.ipv6.bindv6only=1', async () => {
    right.run('sysctl', '-qw', 'net.ipv6.bindv6only=1')
    try {
      const { local } = await listen({ address: '::', port: 0 })
      expect(await greeting({ address: '10.0.0.2', port: local.port })).toBe('hello 10.0.0.1')
      expect(await greeting({ address: 'fd00::2', port: local.port })).toBe('hello fd00::1')
    } finally {
      right.run('sysctl', '-qw', 'net.ipv6.bindv6only=0')
    }
  })

  test('tolerates TCP-MD5 keys for IPv6 peers on an IPv4 listener', async () => {
    const md5 = ['10.0.0.1', 'fd00::1'].map(address => ({ address, key: 'secret' }))
    const { local } = await listen({ address: '10.0.0.2', port: 0 }, { md5 })
    expect(await greeting(local, { md5: { address: '10.0.0.2', key: 'secret' } })).toBe('hello 10.0.0.1')
  })

  test('connects to a link-local address by zone or by device', async () => {
    // Interface names are resolved after the connection is established, and eth0's index differs between
    // namespaces.
    right.enter()
    const { local } = await listen({ address: '::', port: 0 })
    expect(await greeting({ address: 'fe80::2%eth0', port: local.port })).toBe('hello fe80::1%eth0')
    expect(await greeting({ address: 'fe80::2', port: local.port }, { device: 'eth0' })).toBe(
      'hello fe80::1%eth0',
    )
    await expect(greeting({ address: 'fe80::2', port: local.port })).rejects.toMatchObject({ code: 'ENODEV' })
  })

  test('lists listening sockets but not established connections', async () => {
    const [specific, all] = [
      await listen({ address: '10.0.0.2', port: 0 }),
      await listen({ address: '::', port: 0 }),
    ]
    await greeting(specific.local)
    const found = await right.inside(() => listeningSockets())
    expect(new Set(found)).toEqual(new Set([specific.local, all.local]))
    expect(await left.inside(() => listeningSockets())).toEqual([])
  })

  test('queues connections that arrive before accept is called', async () => {
    const listener = await right.inside(() => network.listen({ address: '10.0.0.2', port: 0 }))
    listeners.push(listener)
    const received = greeting(listener.local)
    await eventually('the connection', () =>
      right.run('ss', '-Htn', 'state', 'established') === '' ? undefined : true,
    )
    listener.accept(stream => stream.end('late'))
    expect(await received).toBe('late')
  })

  test("tells a router's missing route, which is silence, from this host's own", async () => {
    const signal = () => left.inside(() => signalOfHost(network, { address: '10.7.0.1', port: 9 }, 5000))
    expect(await signal()).toBe('failed')
    right.run('sysctl', '-w', 'net.ipv4.ip_forward=1')
    left.ip('route', 'add', '10.7.0.0/24', 'via', '10.0.0.2')
    expect(await signal()).toBe('silent')
  })

  test('reports a refused connection, a timeout and a failed bind', async () => {
    await expect(greeting({ address: '10.0.0.2', port: 9 })).rejects.toMatchObject({
      code: 'ECONNREFUSED',
      message: expect.stringContaining('TCP to 10.0.0.2:9'),
    })
    left.ip('neighbour', 'replace', '10.0.0.77', 'lladdr', '02:00:00:00:00:77', 'dev', 'eth0')
    await expect(greeting({ address: '10.0.0.77', port: 9 }, { timeoutMs: 50 })).rejects.toMatchObject({
      code: 'ETIMEDOUT',
      details: { timeoutMs: 50 },
    })
    await expect(
      greeting({ address: '10.0.0.2', port: 9 }, { from: { address: '10.9.9.9' } }),
    ).rejects.toMatchObject({
      code: 'EADDRNOTAVAIL',
      message: expect.stringContaining('bind to 10.9.9.9:0'),
    })
  })

  for (const [family, near, far, prefix] of [
    ['IPv4', '10.0.0.1', '10.0.0.2', '10.0.0.0'],
    ['IPv6', 'fd00::1', 'fd00::2', 'fd00::'],
  ] as const) {
    test(`signs with TCP-MD5 over ${family}: the right key connects, a wrong one or none does not`, async () => {
      const { local } = await listen({ address: far, port: 0 }, { md5: [{ address: near, key: 'secret' }] })
      expect(await greeting(local, { md5: { address: far, key: 'secret' } })).toBe(`hello ${near}`)
      await expectTimeout(local, { md5: { address: far, key: 'guess' } })
      await expectTimeout(local)
    })

    test(`accepts a TCP-MD5 key for a whole ${family} prefix, and changes keys while listening`, async () => {
      const prefixLength = family === 'IPv4' ? 24 : 64
      const listener = await listen(
        { address: '::', port: 0 },
        { md5: [{ address: prefix, prefixLength, key: 'old' }] },
      )
      const to = { address: far, port: listener.local.port }
      expect(await greeting(to, { md5: { address: far, key: 'old' } })).toBe(`hello ${near}`)
      listener.setMd5Keys?.([{ address: prefix, prefixLength, key: 'new' }])
      await expectTimeout(to, { md5: { address: far, key: 'old' } })
      expect(await greeting(to, { md5: { address: far, key: 'new' } })).toBe(`hello ${near}`)
      listener.setMd5Keys?.([])
      expect(await greeting(to)).toBe(`hello ${near}`)
    })

    test(`drops ${family} segments below the minimum TTL`, async () => {
      const { local } = await listen({ address: far, port: 0 }, { minimumTtl: 255, ttl: 255 })
      expect(await greeting(local, { ttl: 255, minimumTtl: 255 })).toBe(`hello ${near}`)
      await expectTimeout(local, { ttl: 254 })
    })
  }

  for (const [family, far] of [
    ['IPv4', '10.0.0.2'],
    ['IPv6', 'fd00::2'],
  ] as const) {
    test(`sets the TTL and minimum TTL of one accepted ${family} stream`, async () => {
      const listener = await right.inside(() => network.listen({ address: '::', port: 0 }, { ttl: 255 }))
      listeners.push(listener)
      const accepted = new Promise<Stream>(resolve => listener.accept(resolve))
      const to = { address: far, port: listener.local.port }
      const near = await left.inside(() => network.connect(to, { ttl: 64, minimumTtl: 255 }))
      const there = await accepted
      streams.push(near, there)
      const received: string[] = []
      for (const stream of [near, there])
        stream.on('data', (chunk: Buffer) => received.push(chunk.toString()))
      const waitForText = (text: string): Promise<true> =>
        eventually(text, () => (received.includes(text) ? true : undefined))
      there.write('from a TTL of 255')
      await waitForText('from a TTL of 255')
      there.limitTtl?.({ ttl: 1, minimumTtl: 255 })
      there.write('from a TTL of 1')
      near.write('from a TTL of 64')
      await new Promise(resolve => setTimeout(resolve, 400))
      expect(received).toEqual(['from a TTL of 255'])
      there.limitTtl?.({ ttl: 255, minimumTtl: 64 })
      await waitForText('from a TTL of 1')
      await waitForText('from a TTL of 64')
    })
  }

  test('accepts connections only on the bound device', async () => {
    cable(left, right, { a: ['10.1.0.1/24'], b: ['10.1.0.2/24'], name: 'eth1' })
    const { local } = await listen({ address: '0.0.0.0', port: 0 }, { device: 'eth1' })
    expect(await greeting({ address: '10.1.0.2', port: local.port })).toBe('hello 10.1.0.1')
    await expect(greeting({ address: '10.0.0.2', port: local.port })).rejects.toMatchObject({
      code: 'ECONNREFUSED',
    })
    await expect(
      greeting({ address: '10.0.0.2', port: local.port }, { device: 'eth7' }),
    ).rejects.toMatchObject({
      code: 'ENODEV',
      message: expect.stringContaining('SO_BINDTODEVICE eth7'),
    })
  })

  test('releases the port on close', async () => {
    const first = await listen({ address: '10.0.0.2', port: 1790 })
    await expect(listen({ address: '10.0.0.2', port: 1790 })).rejects.toMatchObject({ code: 'EADDRINUSE' })
    await first[Symbol.asyncDispose]()
    await listen({ address: '10.0.0.2', port: 1790 })
    expect(await greeting({ address: '10.0.0.2', port: 1790 })).toBe('hello 10.0.0.1')
  })
})
