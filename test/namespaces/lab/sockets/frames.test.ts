import type { BpfInstruction, Frames } from '@carillon/runtime'
import { systemNetwork } from '@carillon/sockets'
import { afterEach, beforeEach, expect, test } from 'vitest'
import { eventually } from '../../../support/eventually.ts'
import { cable, Namespace } from '../../../support/lab/namespace.ts'
import { describeLab } from '../../../support/lab/needs.ts'
import { lacking, runProgram, startWorker } from '../../../support/lab/program.ts'

/** A local experimental EtherType (IEEE 802), which no other program uses on the link. */
const ETHER_TYPE = 0x88b5

/** A BPF filter that accepts frames whose first payload byte is `value`. */
const firstByte = (value: number): BpfInstruction[] => [
  { code: 0x30, jt: 0, jf: 0, k: 14 },
  { code: 0x15, jt: 0, jf: 1, k: value },
  { code: 0x06, jt: 0, jf: 0, k: 0xffffffff },
  { code: 0x06, jt: 0, jf: 0, k: 0 },
]

function frame(...payload: readonly number[]): Uint8Array {
  const out = new Uint8Array(60)
  out.set([0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 2, 0, 0, 0, 0, 9, ETHER_TYPE >> 8, ETHER_TYPE & 0xff])
  out.set(payload, 14)
  return out
}

/** A frame with an 802.1Q tag. VLAN 0 means no VLAN: the tag carries only a priority. */
function tagged(vlan: number, ...payload: readonly number[]): Uint8Array {
  const bytes = frame(...payload)
  return Uint8Array.of(
    ...bytes.subarray(0, 12),
    0x81,
    0,
    0xe0 | (vlan >> 8),
    vlan & 0xff,
    ...bytes.subarray(12),
  )
}

describeLab('packet sockets', ['setpriv', 'python3'], () => {
  const network = systemNetwork()
  let left: Namespace
  let right: Namespace
  let open: Frames[]

  const link = (namespace: Namespace): number =>
    Number(namespace.ip('-o', 'link', 'show', 'eth0').split(':')[0])

  async function frames(namespace: Namespace, filter?: readonly BpfInstruction[]): Promise<Frames> {
    const socket = await namespace.inside(() => network.frames(link(namespace), ETHER_TYPE, filter))
    open.push(socket)
    return socket
  }

  function payloads(socket: Frames): number[][] {
    const seen: number[][] = []
    socket.receive(bytes => seen.push([...bytes.subarray(14, 16)]))
    return seen
  }

  beforeEach(() => {
    open = []
    left = new Namespace('left')
    right = new Namespace('right')
    cable(left, right, { a: [], b: [] })
  })

  afterEach(async () => {
    left.leave()
    for (const socket of open) await socket[Symbol.asyncDispose]()
    left.remove()
    right.remove()
  })

  test('sends and receives whole frames, without receiving its own', async () => {
    const a = await frames(left)
    const b = await frames(right)
    const atA = payloads(a)
    const atB = payloads(b)
    a.send(frame(1, 2))
    b.send(frame(3, 4))
    await eventually('both frames', () => (atA.length > 0 && atB.length > 0) || undefined)
    expect([atA, atB]).toEqual([[[3, 4]], [[1, 2]]])
    expect(a.stats).toEqual({ received: 1, sent: 1, sendErrors: 0, dropped: 0 })
  })

  test('receives a burst larger than one batch in order and without loss', async () => {
    const a = await frames(left)
    const b = await frames(right)
    const seen = payloads(b)
    for (let i = 0; i < 3000; i++) a.send(frame(i >> 8, i & 0xff))
    await eventually('all frames', () => seen.length === 3000 || undefined)
    expect(seen.map(([high, low]) => (high as number) * 256 + (low as number))).toEqual(
      Array.from({ length: 3000 }, (_, i) => i),
    )
    expect(b.stats).toMatchObject({ received: 3000, dropped: 0 })
  })

  test('filters frames in the kernel, and replaces the filter at run time', async () => {
    const a = await frames(left)
    const b = await frames(right, firstByte(1))
    const seen = payloads(b)
    for (const first of [2, 1, 3]) a.send(frame(first, 0))
    await eventually('the matching frame', () => seen.length === 1 || undefined)
    b.setFilter(firstByte(3))
    for (const first of [1, 2, 3]) a.send(frame(first, 9))
    await eventually('the frame that matches the new filter', () => seen.length === 2 || undefined)
    expect(seen).toEqual([
      [1, 0],
      [3, 9],
    ])
    expect(b.stats.received).toBe(2)
  })

  test('ignores frames of other VLANs, with and without a filter', async () => {
    const a = await frames(left)
    const b = [await frames(right), await frames(right, firstByte(1))]
    const seen = b.map(payloads)
    const send = (): void => {
      for (const vlan of [100, 4094, 0]) a.send(tagged(vlan, 1, vlan & 0xff))
      a.send(frame(1, 1))
    }
    const expected = [
      [1, 0],
      [1, 1],
    ]
    send()
    await eventually('the untagged frames', () => seen.every(received => received.length >= 2) || undefined)
    expect(seen).toEqual([expected, expected])
    b[1]?.setFilter(firstByte(1))
    send()
    await eventually('the untagged frames', () => seen.every(received => received.length >= 4) || undefined)
    expect(seen[1]).toEqual([...expected, ...expected])
  })

  test('ignores frames addressed to a macvlan on top of the interface', async () => {
    const mac = '02:00:00:00:00:77'
    right.ip(
      'link',
      'add',
      'link',
      'eth0',
      'name',
      'top',
      'address',
      mac,
      'type',
      'macvlan',
      'mode',
      'bridge',
    )
    right.ip('link', 'set', 'top', 'up')
    const a = await frames(left)
    const seen = payloads(await frames(right))
    const above = frame(1, 1)
    above.set([2, 0, 0, 0, 0, 0x77])
    a.send(above)
    a.send(frame(2, 2))
    await eventually('the broadcast frame', () => seen.length > 0 || undefined)
    expect(seen).toEqual([[2, 2]])
  })

  test('rejects an oversized filter and keeps the current filter', async () => {
    const a = await frames(left)
    const b = await frames(right, firstByte(1))
    const seen = payloads(b)
    const large = Array.from({ length: 5000 }, () => ({ code: 0x06, jt: 0, jf: 0, k: 0 }))
    expect(() => b.setFilter(large)).toThrow(expect.objectContaining({ code: 'FILTER_TOO_LARGE' }))
    a.send(frame(2, 0))
    a.send(frame(1, 0))
    await eventually('the matching frame', () => seen.length === 1 || undefined)
    expect(seen).toEqual([[1, 0]])
  })

  test('delivers the rest of a batch when a handler throws', async () => {
    const a = await frames(left)
    const b = await frames(right)
    const seen: number[] = []
    const thrown: unknown[] = []
    const before = process.listeners('uncaughtException')
    process.removeAllListeners('uncaughtException')
    process.on('uncaughtException', error => thrown.push(error))
    try {
      b.receive(bytes => {
        seen.push(bytes[14] as number)
        if (bytes[14] === 1) throw new Error('the handler is broken')
      })
      a.send(frame(1))
      a.send(frame(2))
      await eventually('both frames', () => (seen.length === 2 && thrown.length === 1) || undefined)
    } finally {
      process.removeAllListeners('uncaughtException')
      for (const listener of before) process.on('uncaughtException', listener)
    }
    expect(seen).toEqual([1, 2])
    expect(thrown).toEqual([new Error('the handler is broken')])
  })

  test('survives a link flap', async () => {
    // After ENETDOWN the socket looks its interface up in the namespace of this thread.
    right.enter()
    const a = await frames(left)
    const b = await frames(right)
    const seen = payloads(b)
    const closed: Error[] = []
    b.closed(error => closed.push(error))
    right.ip('link', 'set', 'eth0', 'down')
    right.ip('link', 'set', 'eth0', 'up')
    await eventually('a frame after the flap', () => {
      a.send(frame(7, 7))
      return seen.length > 0 || undefined
    })
    expect(closed).toEqual([])
  })

  test('reports closure once when the interface is deleted, even while it is down', async () => {
    left.enter()
    for (const before of [[], ['link', 'set', 'eth0', 'down']]) {
      const a = await network.frames(link(left), ETHER_TYPE)
      const closed: Error[] = []
      a.receive(() => {})
      a.closed(error => closed.push(error))
      if (before.length > 0) left.ip(...before)
      left.ip('link', 'delete', 'eth0')
      await eventually('the socket to close', () => closed.length > 0 || undefined)
      a.send(frame(1))
      expect(closed).toEqual([expect.objectContaining({ code: 'ENODEV' })])
      expect(a.stats.sendErrors).toBe(1)
      cable(left, right, { a: [], b: [] })
    }
  })

  test('opens on an interface that is down, and works once it is up', async () => {
    left.ip('link', 'set', 'eth0', 'down')
    const a = await frames(left)
    const seen = payloads(a)
    left.ip('link', 'set', 'eth0', 'up')
    const b = await frames(right)
    await eventually('a frame', () => {
      b.send(frame(5, 5))
      return seen.length > 0 || undefined
    })
  })

  test('names a nonexistent interface in the error', async () => {
    await expect(left.inside(() => network.frames(4711, ETHER_TYPE))).rejects.toMatchObject({
      code: 'ENODEV',
      message: expect.stringContaining('packet socket for EtherType 0x88b5 on interface index 4711'),
    })
  })

  test('works in a worker thread, and closes when the worker exits', async () => {
    const worker = left.inside(() =>
      startWorker('echo-frames.ts', { link: link(left), etherType: ETHER_TYPE }),
    )
    const failed = new Promise((_, reject) => worker.once('error', reject))
    await Promise.race([new Promise(resolve => worker.once('message', resolve)), failed])
    const b = await frames(right)
    const seen = payloads(b)
    b.send(frame(6, 1))
    await Promise.race([eventually('the echo', () => seen.length > 0 || undefined), failed])
    expect(seen).toEqual([[6, 2]])
    expect(await worker.terminate()).toBe(1)
    expect(left.run('cat', '/proc/net/packet').trim().split('\n')).toHaveLength(1)
  })

  test('opens and closes 10,000 sockets without a leak', async () => {
    // V8's optimizing compiler and helper threads would add megabytes to the RSS at arbitrary times.
    const nodeFlags = ['--expose-gc', '--max-semi-space-size=1', '--no-opt', '--single-threaded']
    const { out, err } = await left.inside(() => runProgram('open-close.ts', { nodeFlags }))
    expect(err).toBe('')
    const { descriptors, grownKiB } = JSON.parse(out)
    expect(descriptors).toBe(0)
    // Three of the four rounds of 2,500 sockets must stay below 1 MiB. A leak of 512 bytes per socket exceeds
    // that.
    const sorted = (grownKiB as number[]).toSorted((a, b) => a - b)
    expect(sorted[2]).toBeLessThan(1024)
  })

  test('opens on Linux 4.18, which lacks PACKET_IGNORE_OUTGOING', async () => {
    const { out } = await runProgram('refused.ts', { through: lacking('packet-ignore-outgoing') })
    expect(JSON.parse(out).frames).toEqual({})
  })

  test('names the missing capability in the error', async () => {
    const { out } = await left.inside(() =>
      runProgram('refused.ts', { through: ['setpriv', '--bounding-set=-net_raw', '--inh-caps=-net_raw'] }),
    )
    const { frames: raw, icmp6 } = JSON.parse(out)
    expect(raw).toMatchObject({ code: 'EPERM', message: expect.stringContaining('CAP_NET_RAW is missing') })
    expect(icmp6).toMatchObject({
      code: 'EPERM',
      message: expect.stringContaining('ICMPv6 socket on interface lo'),
    })
  })
})
