import type { Datagrams } from '@carillon/runtime'
import { sourcePinningOf } from '@carillon/runtime/unstable'
import { systemNetwork } from '@carillon/sockets'
import { publishRouteSources, setVipRoute } from '@carillon/sockets/unstable'
import { afterEach, beforeEach, expect, it, vi } from 'vitest'
import { cable, Namespace, ready } from '../../../support/lab/namespace.ts'
import { describeLab } from '../../../support/lab/needs.ts'

const families = [
  { any: '0.0.0.0', own: '10.77.0.1', peer: '10.77.0.2', vip: '10.77.0.100', length: 24, to: '10.77.0.0/25' },
  { any: '::', own: 'fd77::1', peer: 'fd77::2', vip: 'fd77::100', length: 64, to: 'fd77::/65' },
] as const
const port = 7946
const bytes = Uint8Array.of(1)

/** The source addresses of the datagrams that a socket receives. */
function sourcesAt(socket: Datagrams): readonly string[] {
  const sources: string[] = []
  socket.receive(from => void sources.push(from.address))
  return sources
}

describeLab('a wildcard socket beside the route of a VIP', [], () => {
  let host: Namespace
  let neighbour: Namespace

  beforeEach(() => {
    host = new Namespace('host')
    neighbour = new Namespace('neighbour')
  })

  afterEach(() => {
    host.leave()
    host.remove()
    neighbour.remove()
  })

  async function open({ any, own, peer, vip, length }: (typeof families)[number]) {
    cable(host, neighbour, { a: [`${own}/${length}`], b: [`${peer}/${length}`] })
    await Promise.all([ready(host), ready(neighbour)])
    host.ip('address', 'add', vip, 'dev', 'lo')
    neighbour.enter()
    const remote = await systemNetwork().datagrams({ address: peer, port })
    neighbour.leave()
    host.enter()
    const socket = await systemNetwork().datagrams({ address: any, port })
    const pinning = sourcePinningOf(socket)
    pinning?.pinSource(() => own)
    const close = async () =>
      void (await Promise.all([socket, remote].map(each => each[Symbol.asyncDispose]())))
    return { socket, remote, pinning, [Symbol.asyncDispose]: close }
  }

  it.each(families)('sends from $own once the route covers the peer, and still receives', async family => {
    const { any, own, peer, vip, to } = family
    await using pair = await open(family)
    const { socket, remote, pinning } = pair
    const [here, there] = [sourcesAt(socket), sourcesAt(remote)]
    await setVipRoute({ vip, to, interface: 'eth0' }, true)
    publishRouteSources(new Set([vip]))
    await expect.poll(() => pinning?.pinnedSource(peer)).toBe(own)

    socket.send({ address: peer, port }, bytes)
    remote.send({ address: own, port }, bytes)
    await expect.poll(() => [here, there]).toEqual([[peer], [own]])
    await expect(systemNetwork().datagrams({ address: any, port })).rejects.toThrow('EADDRINUSE')

    await setVipRoute({ vip, to, interface: 'eth0' }, false)
    publishRouteSources(new Set())
    await expect.poll(() => pinning?.pinnedSource(peer)).toBeUndefined()
  })

  it.each(families)('hands back the heartbeats to $peer, and then sends them from $own', async family => {
    const { own, peer, vip, to } = family
    await using pair = await open(family)
    const { socket, remote } = pair
    sourcesAt(socket)
    const times = { intervalMs: 10, dueMs: 0, silenceMs: 60_000, lateMs: 60_000 }
    const heartbeats = { ...times, bytes, to: [{ address: peer, port }], from: [] }
    const ended = vi.fn()
    socket.heartbeats?.(heartbeats, ended)
    await setVipRoute({ vip, to, interface: 'eth0' }, true)
    publishRouteSources(new Set([vip]))
    await expect.poll(() => ended).toHaveBeenCalledOnce()

    const there = sourcesAt(remote)
    socket.heartbeats?.({ ...heartbeats, intervalMs: 1 }, ended)
    await expect.poll(() => there.slice(-50)).toEqual(Array(50).fill(own))
  })

  it('leaves the source to the kernel for a peer that a default route does not cover', async () => {
    const [family] = families
    await using pair = await open(family)
    await setVipRoute({ vip: family.vip, to: '0.0.0.0/0', via: family.peer }, true)
    publishRouteSources(new Set([family.vip]))
    // The other destination shows that the notification has arrived.
    await expect.poll(() => pair.pinning?.pinnedSource('192.0.2.1')).toBe(family.own)
    expect(pair.pinning?.pinnedSource(family.peer)).toBeUndefined()
  })
})
