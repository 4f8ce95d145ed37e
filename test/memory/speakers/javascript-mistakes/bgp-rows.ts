import { BgpSpeaker, bgp } from '@carillon/bgp'
import { Bfd } from '@carillon/bgp/bfd'
import { decodeMessage, Framer } from '@carillon/bgp/wire'
import { FakeClock, MemoryNetwork, seededRandom } from '@carillon/runtime/testing'
import { Address4, Address6 } from 'ip-address'
import { expect } from 'vitest'
import { host, js, type Row, throws, works } from './row.ts'

const peer = { name: 'tor', myAsn: 65001, peerAsn: 65000, peerAddress: '10.0.0.254' }
const prefix = '192.168.1.0/24'
const create = (options: object = {}): BgpSpeaker => new BgpSpeaker({ ...host(), ...options })
const setPeer = (fields: object): void => create().setPeers([{ ...peer, ...fields }])
const setRoute = (fields: object): void => create().setRoutes('tor', [{ prefix, ...fields }])
const session = (options: object = {}): ReturnType<Bfd['session']> =>
  new Bfd(host()).session({ peer: peer.peerAddress, ...options })
const typo = 'a misspelled option'
const numeric = 'a numeric string'
const textSwitch = 'text for a switch'
const list = 'one value for a list'

export const bgpRows: Row[] = [
  throws('bgp', numeric, 'BAD_OPTIONS listen.port', () => bgp({ listen: { port: js('179') } })),
  throws('bgp', typo, 'TypeError "routerId"', () => bgp(js({ routerID: '10.0.0.1' }))),
  throws('BgpSpeaker', typo, 'TypeError "routerId"', () => create({ routerID: '10.0.0.1' })),
  throws('BgpSpeaker listen', typo, 'TypeError "address"', () => create({ listen: { host: '10.0.0.1' } })),
  throws('BgpSpeaker listen', 'a port for an object', 'TypeError listen must be', () =>
    create({ listen: 1790 }),
  ),
  throws('BgpSpeaker bfd', 'a Bfd for a watcher', 'TypeError bfd must be', () =>
    create({ bfd: new Bfd(host()) }),
  ),
  throws('BgpSpeaker importRoutes', list, 'TypeError importRoutes.prefixes', () =>
    create({ importRoutes: { prefixes: prefix } }),
  ),
  works('BgpSpeaker', 'a numeric string as port, and address objects', async () => {
    const clock = new FakeClock()
    const network = new MemoryNetwork({ clock, random: seededRandom(1) })
    const router = create({ clock, network: network.host('tor', '10.0.0.254'), listen: { port: '1790' } })
    router.setPeers([{ name: 'a', myAsn: 65000, peerAsn: 65001, peerAddress: '10.0.0.1', passive: true }])
    await router.start()
    const node = create({ clock, network: network.host('a', '10.0.0.1') })
    node.setPeers([{ ...peer, peerAddress: new Address4('10.0.0.254'), peerPort: 1790 }])
    node.setRoutes('tor', [{ prefix: new Address4(prefix) }])
    await node.start()
    await clock.advanceAsync(1000)
    expect(node.route('tor', prefix)).toEqual({ state: 'announced' })
    expect(node.route('tor', '192.168.1.0/32')).toBeUndefined()
  }),
  throws('setPeers', numeric, 'BAD_PEER myAsn is "65001"', () => setPeer({ myAsn: '65001' })),
  throws('setPeers', list, 'TypeError peers must be', () => create().setPeers(js(peer))),
  throws('setPeers', typo, 'TypeError "password"', () => setPeer({ pasword: 'secret' })),
  throws('setPeers bfd', typo, 'TypeError "receiveIntervalMs"', () =>
    setPeer({ bfd: { receiveInterval: 100 } }),
  ),
  throws('setRoutes', numeric, 'BAD_ROUTE med is "5"', () => setRoute({ med: '5' })),
  throws('setRoutes', list, 'TypeError communities must be', () => setRoute({ communities: '65000:1' })),
  throws('setRoutes', 'text for a route', 'TypeError routes[0].prefix', () =>
    create().setRoutes('tor', js([prefix])),
  ),
  works('setRoutes and changeRoutes', `${typo} in the last route of a batch, twice`, () => {
    const speaker = create()
    const [added, mistyped] = [{ prefix: '10.1.0.0/24' }, { prefix: '10.2.0.0/24', community: ['65000:1'] }]
    speaker.setRoutes('tor', [{ prefix }])
    for (const call of [
      () => speaker.setRoutes('tor', [added, mistyped]),
      () => speaker.setRoutes('tor', [added, mistyped]),
      () => speaker.changeRoutes('tor', { announce: [added, mistyped], withdraw: [prefix] }),
    ]) {
      expect(call).toThrow('did you mean "communities"')
      expect(speaker.route('tor', prefix)).toEqual({ state: 'pending' })
      expect(speaker.route('tor', added.prefix)).toBeUndefined()
    }
  }),
  works('setPeers', `${typo} in the last peer of a batch, twice`, () => {
    const speaker = create()
    speaker.setPeers([peer])
    const mistyped = { ...peer, name: 'c', pasword: 'secret' }
    const call = (): void => speaker.setPeers([{ ...peer, name: 'b' }, mistyped])
    expect(call).toThrow('did you mean "password"')
    expect(call).toThrow('did you mean "password"')
    expect(speaker.sessions().map(status => status.peer)).toEqual(['tor'])
  }),
  ...['gracefulRestart', 'ebgpMultiHop', 'dualStackAddressFamily', 'passive'].map(name =>
    throws(`setPeers ${name}`, textSwitch, `TypeError ${name} must be true or false`, () =>
      setPeer({ [name]: 'false' }),
    ),
  ),
  throws('setPeers bfd', textSwitch, 'TypeError echoMode must be', () =>
    setPeer({ bfd: { echoMode: 'no' } }),
  ),
  throws('setRoutes', textSwitch, 'TypeError gracefulShutdown must be', () =>
    setRoute({ gracefulShutdown: 'no' }),
  ),
  throws('Bfd session', textSwitch, 'TypeError multihop must be', () => session({ multihop: 'no' })),
  works('setPeers and setRoutes', 'switches, and an unknown field that is undefined', () => {
    setPeer({ passive: false, gracefulRestart: true, bfd: { echoMode: false }, site: undefined })
    setRoute({ gracefulShutdown: false, site: undefined })
  }),
  throws('bgp', 'the options of bgp from carillon', "TypeError import { bgp } from 'carillon'", () =>
    bgp(js({ asn: 65001, peers: [] })),
  ),
  throws('bgp listen', typo, 'TypeError "address"', () => bgp({ listen: js({ host: '10.0.0.1' }) })),
  throws('changeRoutes', typo, 'TypeError "withdraw"', () =>
    create().changeRoutes('tor', js({ withdrawn: [prefix] })),
  ),
  throws('changeRoutes', list, 'BAD_ROUTE withdraw must be', () =>
    create().changeRoutes('tor', { withdraw: js(prefix) }),
  ),
  works('changeRoutes and route', 'an address object', () => {
    const speaker = create()
    const subnet = new Address6('2001:DB8::/64')
    speaker.changeRoutes('tor', { announce: [{ prefix: subnet }] })
    for (const given of [subnet, '2001:db8::/64'])
      expect(speaker.route('tor', given)).toEqual({ state: 'pending' })
    speaker.changeRoutes('tor', { withdraw: [subnet] })
    expect(speaker.route('tor', subnet)).toBeUndefined()
  }),
  works('BgpSpeaker close', 'a second close, and calls after it', async () => {
    const speaker = create()
    await speaker.start()
    await speaker.close()
    await speaker.close()
    speaker.setPeers([peer])
    speaker.setRoutes('tor', [{ prefix }])
    expect([speaker.sessions(), speaker.route('tor', prefix)]).toEqual([[], undefined])
  }),
  throws('Bfd', typo, 'TypeError "log"', () => new Bfd(js({ ...host(), logger: console }))),
  throws('Bfd session', typo, 'TypeError "multihop"', () => session({ multiHop: true })),
  throws('Bfd session', numeric, 'BAD_BFD_OPTIONS detectMultiplier: the string "3"', () =>
    session({ profile: { detectMultiplier: '3' } }),
  ),
  throws('Bfd session', 'no peer', 'TypeError peer must be', () => session({ peer: undefined })),
  works('Bfd session', 'an address object with a zone', () =>
    expect(session({ peer: new Address6('fe80::1%eth0') }).status()).toMatchObject({
      peer: 'fe80::1',
      device: 'eth0',
    }),
  ),
  throws('BfdSession change', typo, 'TypeError "receiveIntervalMs"', () =>
    session().change(js({ receiveInterval: 100 })),
  ),
  throws('Bfd close', 'a second close, and calls after it', 'TypeError this Bfd is closed', async () => {
    const world = host()
    const bfd = new Bfd(world)
    const opened = bfd.session({ peer: peer.peerAddress })
    await Promise.all([
      opened.close(),
      opened.close(),
      bfd.close(),
      bfd.close(),
      world.clock.advanceAsync(2000),
    ])
    opened.change({})
    bfd.session({ peer: peer.peerAddress })
  }),
  throws('decodeMessage', 'text for bytes', 'BAD_HEADER bytes must be', () =>
    decodeMessage(js('ff'), { fourOctetAs: true, extendedMessage: false }),
  ),
  throws('Framer push', 'text for bytes', 'BAD_HEADER chunk must be', () => new Framer().push(js('ff'))),
]
