import { BgpSpeaker, bfdWatcher } from '@carillon/bgp'
import { Bfd } from '@carillon/bgp/bfd'
import { defaultBfdSettings } from '@carillon/bgp/unstable'
import { announcerContext } from '@carillon/core'
import type { Stream } from '@carillon/runtime'
import { systemNetwork } from '@carillon/sockets'
import { afterEach, beforeEach, expect, test } from 'vitest'
import { eventually } from '../../support/eventually.ts'
import { cable, Namespace, ready } from '../../support/lab/namespace.ts'
import { describeLab } from '../../support/lab/needs.ts'

const ports = { bgp: 179, bfd: 3784 } as const

/** Describes a BGP or BFD frame with its traffic class. Returns undefined for other frames. */
function read(frame: Uint8Array): string | undefined {
  const at = (offset: number): number => frame[offset] as number
  const six = at(12) === 0x86
  const [family, traffic, transport] = six
    ? ['IPv6', ((at(14) & 15) << 4) | (at(15) >> 4), 54]
    : ['IPv4', at(15), 34]
  const [source, destination] = [0, 2].map(by => at(transport + by) * 256 + at(transport + by + 1))
  if (destination === ports.bfd) return `BFD over ${family}: ${traffic}`
  if (destination === ports.bgp) return `BGP to the peer over ${family}: ${traffic}`
  return source === ports.bgp ? `BGP with a peer that connects over ${family}: ${traffic}` : undefined
}

describeLab('DSCP marking', [], () => {
  const network = systemNetwork()
  let host: Namespace
  let router: Namespace

  beforeEach(async () => {
    host = new Namespace('host')
    router = new Namespace('router')
    cable(host, router, { a: ['10.0.0.1/24', 'fd00::1/64'], b: ['10.0.0.2/24', 'fd00::2/64'] })
    await ready(host)
    await ready(router)
  })

  afterEach(() => {
    host.leave()
    host.remove()
    router.remove()
  })

  test('marks BGP and BFD packets as network control (CS6), whichever side connects', async () => {
    const link = Number(router.ip('-o', 'link', 'show', 'eth0').split(':')[0])
    const seen = new Set<string>()
    const open: AsyncDisposable[] = []
    for (const etherType of [0x0800, 0x86dd]) {
      const frames = await router.inside(() => network.frames(link, etherType))
      open.push(frames)
      frames.receive(frame => {
        const text = read(frame)
        if (text !== undefined) seen.add(text)
      })
    }
    const listener = await router.inside(() => network.listen({ address: '::', port: ports.bgp }))
    const streams: Stream[] = []
    listener.accept(stream => streams.push(stream.on('error', () => {})))
    open.push(listener)

    host.enter()
    const bfd = new Bfd({ network })
    const speaker = new BgpSpeaker({
      ...announcerContext({ node: 'host', network }),
      bfd: bfdWatcher(bfd),
      listen: {},
    })
    const peers = ['10.0.0.2', 'fd00::2'].map(peerAddress => ({
      name: peerAddress,
      myAsn: 65001,
      peerAsn: 65002,
      peerAddress,
      bfd: { name: 'default', ...defaultBfdSettings },
    }))
    speaker.setPeers(peers)
    await speaker.start()
    for (const address of ['10.0.0.1', 'fd00::1']) {
      const connect = (): Promise<Stream | undefined> =>
        router.inside(() => network.connect({ address, port: ports.bgp })).catch(() => undefined)
      let stream = await connect()
      while (!stream) stream = await connect()
      streams.push(stream.on('error', () => {}))
    }
    await eventually('every kind of packet', () => seen.size >= 6 || undefined)
    for (const stream of streams) stream.destroy()
    await speaker.close()
    for (const resource of [bfd, ...open]) await resource[Symbol.asyncDispose]()
    expect([...seen].toSorted()).toEqual(
      ['BFD', 'BGP to the peer', 'BGP with a peer that connects']
        .flatMap(what => ['IPv4', 'IPv6'].map(family => `${what} over ${family}: 192`))
        .toSorted(),
    )
  })
})
