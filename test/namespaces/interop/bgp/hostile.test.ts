import {
  type Capability,
  encodeMessage,
  HEADER,
  type Message,
  messageTypes,
  type OpenMessage,
} from '@carillon/bgp/wire'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { eventually } from '../../../support/eventually.ts'
import { describeLab } from '../../../support/lab/needs.ts'
import { HostilePeers } from '../../../support/peers/hostile-peer.ts'
import type { OurSpeaker } from '../../../support/peers/our-speaker.ts'
import type { Step } from '../../../support/peers/programs/hostile-peer.ts'
import { waitForRoutes } from '../../../support/peers/routers/learnt.ts'
import type { Router } from '../../../support/peers/routers/router.ts'
import { RouterLab } from '../../../support/peers/routers/router-lab.ts'

const ourAs = 65_010
const routerAs = 65_020
const dialect = { fourOctetAs: true, extendedMessage: false }

const hex = (bytes: Uint8Array): string => Buffer.from(bytes).toString('hex')
const encode = (message: Message): string => hex(encodeMessage(message, dialect))

/** Encodes a message with any type and body. `length` overrides the length field of the header. */
function raw(type: number, body = '', length = HEADER + body.length / 2): string {
  return `${'ff'.repeat(16)}${length.toString(16).padStart(4, '0')}${type.toString(16).padStart(2, '0')}${body}`
}

const capabilities: readonly Capability[] = [
  { name: 'multiprotocol', afi: 1, safi: 1 },
  { name: 'routeRefresh' },
  { name: 'fourOctetAs', as: routerAs },
]
const openWith = (changes: Partial<OpenMessage>): OpenMessage => ({
  type: 'open',
  version: 4,
  as: routerAs,
  holdTime: 90,
  routerId: '192.0.2.254',
  capabilities,
  ...changes,
})
const open = encode(openWith({}))
const keepalive = encode({ type: 'keepalive' })
const {
  open: OPEN,
  update: UPDATE,
  notification: NOTIFICATION,
  keepalive: KEEPALIVE,
  routeRefresh: REFRESH,
} = messageTypes

const send = (text: string, times = 1): Step => ({ do: 'send', hex: text, times })
const afterOpen: readonly Step[] = [{ do: 'await', type: OPEN }]
const established: readonly Step[] = [
  ...afterOpen,
  send(open),
  send(keepalive),
  { do: 'await', type: KEEPALIVE },
]

/** Path attributes: ORIGIN, AS_PATH of one AS, NEXT_HOP. */
const attributes = `40010100${'40020602010000fdfc'}400304c0000201`
const update = (path: string, prefixes: string): string =>
  raw(UPDATE, `0000${(path.length / 2).toString(16).padStart(4, '0')}${path}${prefixes}`)
/** 192.0.2.0/24 */
const prefix = '18c00002'

interface Case {
  readonly steps: readonly Step[]
  /** The error code that the speaker must report. `notification` is the code/subcode sent to the peer. */
  readonly code: string
  readonly notification?: string
}

/** Peer behaviours that must end the session. */
const fatal: Readonly<Record<string, Case>> = {
  'is in another AS': {
    steps: [
      ...afterOpen,
      send(encode(openWith({ as: 65_099, capabilities: [{ name: 'fourOctetAs', as: 65_099 }] }))),
    ],
    code: 'WRONG_PEER_AS',
    notification: '2/2',
  },
  'begins with a bad marker': {
    steps: [...afterOpen, send(`00${open.slice(2)}`)],
    code: 'BAD_HEADER',
    notification: '1/1',
  },
  'declares a message length that is too long': {
    steps: [...afterOpen, send(raw(OPEN, '', 4097))],
    code: 'BAD_HEADER',
    notification: '1/2',
  },
  'declares a message length that is too short': {
    steps: [...afterOpen, send(raw(KEEPALIVE, '', 18))],
    code: 'BAD_HEADER',
    notification: '1/2',
  },
  'sends a message of unknown type': {
    steps: [...afterOpen, send(raw(9))],
    code: 'BAD_HEADER',
    notification: '1/3',
  },
  'speaks version 3': {
    steps: [...afterOpen, send(encode(openWith({ version: 3 })))],
    code: 'BAD_OPEN',
    notification: '2/1',
  },
  'proposes a hold time of one second': {
    steps: [...afterOpen, send(encode(openWith({ holdTime: 1 })))],
    code: 'BAD_OPEN',
    notification: '2/6',
  },
  'has no router ID': {
    steps: [...afterOpen, send(encode(openWith({ routerId: '0.0.0.0' })))],
    code: 'BAD_OPEN',
    notification: '2/3',
  },
  'shares no address family': {
    steps: [
      ...afterOpen,
      send(encode(openWith({ capabilities: [{ name: 'multiprotocol', afi: 2, safi: 1 }] }))),
    ],
    code: 'NO_COMMON_FAMILY',
    notification: '2/7',
  },
  'disconnects in the middle of its OPEN': {
    steps: [...afterOpen, send(open.slice(0, 40)), { do: 'close' }],
    code: 'CONNECTION_LOST',
  },
  'closes at once': { steps: [{ do: 'close' }], code: 'CONNECTION_LOST' },
  'sends routes before its OPEN': {
    steps: [...afterOpen, send(update(attributes, prefix))],
    code: 'UNEXPECTED_MESSAGE',
    notification: '5/1',
  },
  'sends a second OPEN': {
    steps: [...established, send(open)],
    code: 'UNEXPECTED_MESSAGE',
    notification: '5/3',
  },
  'sends an UPDATE whose lengths contradict each other': {
    steps: [...established, send(raw(UPDATE, `0000ffff${attributes}`))],
    code: 'BAD_UPDATE',
    notification: '3/1',
  },
  'sends a prefix of 33 bits': {
    steps: [...established, send(update(attributes, '21c000020001'))],
    code: 'BAD_UPDATE',
    notification: '3/10',
  },
  'sends noise': {
    steps: [...afterOpen, send('0123456789abcdef'.repeat(64))],
    code: 'BAD_HEADER',
    notification: '1/1',
  },
  'stops sending KEEPALIVEs with a hold time of 3 s': {
    steps: [...afterOpen, send(encode(openWith({ holdTime: 3 }))), send(keepalive)],
    code: 'HOLD_TIMER_EXPIRED',
    notification: '4/0',
  },
}

/** Peer behaviours that the session must survive. */
const tolerated: Readonly<Record<string, readonly Step[]>> = {
  'sends byte by byte': [
    { do: 'drip', hex: open },
    { do: 'drip', hex: keepalive },
    { do: 'every', ms: 500, hex: keepalive },
  ],
  'sends attributes that are malformed': [
    ...established,
    // ORIGIN 9; a truncated AS_PATH; a community of three bytes; no NEXT_HOP; a repeated attribute.
    send(update('40010109' + '40020602010000fdfc' + '400304c0000201', prefix)),
    send(update(`${'40010100'}${'40020602050000fdfc'}400304c0000201`, prefix)),
    send(update(`${attributes}c00803010203`, prefix)),
    send(update('40010100' + '40020602010000fdfc', prefix)),
    send(update(`${attributes}40010100`, prefix)),
  ],
  'sends unknown attributes': [...established, send(update(`${attributes}c0fa0401020304`, prefix), 50)],
  'floods us with prefixes': [
    ...established,
    send(
      update(
        attributes,
        Array.from({ length: 700 }, (_, i) => `20c0${i.toString(16).padStart(6, '0')}`).join(''),
      ),
      300,
    ),
  ],
  'floods us with requests for routes': [...established, send(raw(REFRESH, '00010001'), 5000)],
  'floods us with KEEPALIVEs': [...established, send(keepalive, 20_000)],
  'reads nothing': [...established, { do: 'deafen' }, { do: 'every', ms: 500, hex: keepalive }],
}

describeLab('misbehaving BGP peers', ['bird', 'bridge'], () => {
  let lab: RouterLab
  let speaker: OurSpeaker
  let bird: Router
  let peers: HostilePeers
  const names = [...Object.keys(fatal), ...Object.keys(tolerated)]
  const addressOf = (name: string): string => `10.80.0.${100 + names.indexOf(name)}`
  const wanted = { '192.0.2.1/32': {}, '192.0.2.2/32': {} }
  let since: Date

  beforeAll(async () => {
    lab = await RouterLab.build('hostile', ['we', 'bird', 'bad'])
    for (const name of names) await lab.alias('bad', Number(addressOf(name).slice('10.80.0.'.length)))
    // Small socket buffers fill quickly when a peer does not read.
    await lab.net.sysctl('bad', { 'net.ipv4.tcp_rmem': '4096 8192 16384' })
    await lab.net.sysctl('we', { 'net.ipv4.tcp_wmem': '4096 16384 65536' })
    const neighbors = [{ address: lab.address('we'), remoteAs: ourAs, localAddress: lab.address('bird') }]
    bird = await lab.start('bird', 'bird', { as: routerAs, routerId: lab.address('bird'), neighbors })
    speaker = await lab.speaker('we', { listen: 179 })
    const common = { myAsn: ourAs, peerAsn: routerAs, connectTimeMs: 1000 }
    const good = { ...common, name: 'bird', peerAddress: lab.address('bird') }
    await speaker.peers(good)
    await speaker.routes('bird', ...Object.keys(wanted).map(cidr => ({ prefix: cidr })))
    await speaker.established('bird')
    since = (await speaker.session('bird')).since

    const scripts = Object.fromEntries(
      names.map(name => [addressOf(name), fatal[name]?.steps ?? tolerated[name] ?? []]),
    )
    peers = await HostilePeers.start(lab.net, 'bad', scripts)
    await speaker.peers(good, ...names.map(name => ({ ...common, name, peerAddress: addressOf(name) })))
    for (const name of names) await speaker.routes(name, { prefix: '192.0.2.1/32' })
    await speaker.many('reads nothing', 60_000)
  })

  afterAll(async () => {
    await peers?.[Symbol.asyncDispose]()
    await lab[Symbol.asyncDispose]()
  })

  describe.each(Object.keys(fatal))('a peer that %s', name => {
    const { code, notification } = fatal[name] as Case

    it('fails the session with a reason, and with the matching NOTIFICATION if any', async () => {
      const { lastError } = await speaker.until(
        name,
        `fails with ${code}`,
        status => status.lastError?.code === code,
      )
      expect(lastError?.message).toMatch(/\w+ \w+/)
      if (notification === undefined) return
      const codes = await eventually('the NOTIFICATION', () => {
        const [first] = peers.received(addressOf(name), NOTIFICATION)
        return first && [...Buffer.from(first.slice(0, 4), 'hex')].join('/')
      })
      expect(codes).toBe(notification)
    })
  })

  describe.each(Object.keys(tolerated))('a peer that %s', name => {
    it('keeps the session established', async () => {
      const { address } = await speaker.established(name)
      expect(address).toBe(addressOf(name))
    })
  })

  it('counts UPDATEs with malformed attributes', async () => {
    await speaker.until(
      'sends attributes that are malformed',
      'has sent five malformed UPDATEs',
      ({ counters, state }) => counters.faultyUpdates === 5 && state === 'Established',
    )
  })

  it('counts a flood of prefixes without storing them', async () => {
    const { state } = await speaker.until(
      'floods us with prefixes',
      'has sent all prefixes',
      ({ counters }) => counters.prefixesReceived === 300 * 700,
    )
    expect(state).toBe('Established')
    const { rss } = await speaker.usage()
    expect(rss).toBeLessThan(250 << 20)
  })

  it('coalesces a flood of ROUTE-REFRESH requests', async () => {
    const { counters } = await speaker.until(
      'floods us with requests for routes',
      'has sent all requests',
      status => status.counters.refreshesReceived === 5000,
    )
    expect(counters.updatesSent).toBeLessThan(5000)
  })

  it('applies backpressure instead of buffering all routes for a peer that does not read', async () => {
    const { routes } = await speaker.session('reads nothing')
    expect(routes.announced).toBeLessThan(60_000)
    expect(routes.pending).toBeGreaterThan(0)
  })

  it('rejects a storm of inbound connections', async () => {
    const script = `
import socket, sys
open = []
for i in range(600):
    s = socket.socket()
    s.settimeout(5)
    try:
        s.bind((sys.argv[2], 0))
        s.connect((sys.argv[1], 179))
        s.sendall(b'GET / HTTP/1.0\\r\\n\\r\\n')
    except OSError:
        pass
    open.append(s)
    if len(open) > 200: open.pop(0).close()
print('done')`
    // From a configured address, and from an unknown one.
    for (const from of [addressOf('closes at once'), lab.address('bad')]) {
      const args = ['-c', script, lab.address('we'), from]
      expect((await lab.net.exec('bad', 'python3', args)).stdout).toBe('done\n')
    }
  })

  it('never resets a session with tolerated misbehaviour', async () => {
    for (const name of Object.keys(tolerated)) {
      const { state, counters } = await speaker.session(name)
      expect([name, state, counters.opensSent]).toEqual([name, 'Established', 1])
    }
  })

  it('leaves the session with a well-behaved router up and responsive', async () => {
    const now = await speaker.session('bird')
    expect([now.state, now.since]).toEqual(['Established', since])
    await speaker.routes(
      'bird',
      { prefix: '192.0.2.1/32' },
      { prefix: '192.0.2.2/32' },
      { prefix: '192.0.2.3/32' },
    )
    await waitForRoutes(bird, lab.address('we'), { ...wanted, '192.0.2.3/32': {} })
    expect(speaker.running).toBe(true)
  })
})
