// A program that blocks its main thread: `busy.mjs ADDRESS PEER OWN NEXT KEY_FILE`. It joins the gossip member `peer`,
// announces the VIP OWN, is the standby for the peer's VIP NEXT, and prints `ready`. Then it blocks for three
// seconds and prints the gossip events received meanwhile. With a sixth argument it crashes the network
// worker instead, and prints its state after the worker has been replaced.
import { arp } from '@carillon/arp'
import { announcerContext } from '@carillon/core'
import { Gossip } from '@carillon/gossip'
import { silentLogger } from '@carillon/runtime'
import { openWorkerChannel as openWireChannel } from '@carillon/runtime/unstable'
import { systemNetwork } from '@carillon/sockets'

const [address, peer, own, next, keyFile, crash] = process.argv.slice(2)
const network = systemNetwork()
const gossip = await Gossip.create({
  log: silentLogger,
  name: 'busy',
  network,
  bind: { address, port: 7946 },
  join: [peer],
  keyFile,
  profile: 'fast',
})
const announcer = arp({ rounds: 1 })(announcerContext({ node: 'busy', network }))
await announcer.start()
/** @param {string} address */
const advertise = address => ({
  address,
  services: ['default/web'],
  options: { interfaces: /** @type {const} */ ('all') },
})
announcer.announce([advertise(own)])
if (!announcer.standBy || !announcer.ability)
  throw new Error('the ARP announcer lacks standBy() or ability()')
announcer.standBy([{ advertisement: advertise(next), after: 'peer' }])
while (gossip.alive().size < 2 || announcer.status()[0]?.state !== 'announced')
  await new Promise(resolve => setTimeout(resolve, 20))
// Wait out the grace period during which failure detection tolerates a newly started member.
await new Promise(resolve => setTimeout(resolve, 1100))
/** @type {string[]} */
const events = []
for (const event of /** @type {const} */ (['member:suspect', 'member:dead', 'refuted', 'standing:changed']))
  gossip.on(event, () => events.push(event))
process.stdout.write('ready\n')
if (crash) {
  const ended = new Promise(resolve => announcer.events.once('ability:changed', () => resolve(undefined)))
  openWireChannel(new URL('./crash.mjs', import.meta.url), {}, {})
  await ended
  while (announcer.ability().unable !== undefined) await new Promise(resolve => setTimeout(resolve, 20))
  await gossip.join(peer)
  process.stdout.write(`${JSON.stringify([[...gossip.alive()].sort(), announcer.status()[0].state])}\n`)
  await new Promise(resolve => setTimeout(resolve, 1500))
} else {
  const end = performance.now() + 3000
  while (performance.now() < end);
  await new Promise(resolve => setTimeout(resolve, 300))
  process.stdout.write(`${JSON.stringify(events)}\n`)
}
await gossip.leave()
await Promise.all([gossip[Symbol.asyncDispose](), announcer[Symbol.asyncDispose]()])
