// Establishes a BGP session and a gossip cluster with listeners on `::`, for a run on a kernel without IPv6.
import { BgpSpeaker } from '@carillon/bgp'
import { announcerContext } from '@carillon/core'
import { Gossip } from '@carillon/gossip'
import { silentLogger } from '@carillon/runtime'
import { systemNetwork } from '@carillon/sockets'

const network = systemNetwork()
const any = { address: '::', port: 0 }
const key = 'k'.repeat(32)
const port = 1179
const peer = { name: 'node', myAsn: 65001, peerAsn: 65002, peerAddress: '127.0.0.1' }

const passive = new BgpSpeaker({ ...announcerContext({ node: 'router', network }), listen: { port } })
passive.setPeers([
  { ...peer, passive: true, password: 'secret' },
  { ...peer, name: 'six', peerAddress: '2001:db8::1', passive: true, password: 'secret' },
])
await passive.start()
const active = new BgpSpeaker(announcerContext({ node: 'node', network }))
active.setPeers([{ ...peer, myAsn: 65002, peerAsn: 65001, peerPort: port, password: 'secret' }])
const up = new Promise(resolve => active.events.once('peer:up', resolve))
await active.start()
await up

const members = [
  await Gossip.create({ log: silentLogger, name: 'a', network, bind: any, key }),
  await Gossip.create({ log: silentLogger, name: 'b', network, bind: any, key }),
] as const
const joined = await members[0].join(`127.0.0.1:${members[1].local.port}`)
process.stdout.write(JSON.stringify({ session: active.sessions()[0]?.state, joined }))
await Promise.all([active.close(), passive.close(), ...members.map(member => member[Symbol.asyncDispose]())])
