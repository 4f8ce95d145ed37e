import { hostname } from 'node:os'
import { arp } from '@carillon/arp'
import { BgpSpeaker } from '@carillon/bgp'
import { announcerContext, defineAnnouncer, elect } from '@carillon/core'
import { Gossip } from '@carillon/gossip'
import { systemNetwork } from '@carillon/sockets'

const vip = '10.0.0.100'
const node = hostname()
const peers = ['10.0.0.1', '10.0.0.2']

const gossip = await Gossip.create({ name: node, join: peers, keyFile: 'gossip.key' })
const layer2 = await arp.start()

const bgp = new BgpSpeaker()
bgp.setPeers([{ name: 'tor', myAsn: 65001, peerAsn: 65000, peerAddress: '10.0.0.254' }])
await bgp.start()

// A real announcer would call the API of a DNS server or a hosting provider.
const createDns = defineAnnouncer({
  name: 'dns',
  refreshMs: false,
  claim: ip => console.log(`${node} claims ${ip}`),
})
const dns = createDns(announcerContext({ node, network: systemNetwork() }))
await dns.start()

function reconcile() {
  const isOwner = elect(vip, gossip.alive()) === node
  layer2.announce(isOwner ? [vip] : [])
  dns.announce(isOwner ? [vip] : [])
  bgp.setRoutes('tor', isOwner ? [{ prefix: `${vip}/32` }] : [])
}

// A node that has not heard of its peers would elect itself.
await gossip.join(...peers)
gossip.on('membership:changed', reconcile)
reconcile()
