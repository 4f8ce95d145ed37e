// config-hashes.mjs PEER: prints the configuration hash that each speaker publishes, without becoming a member.
import { setTimeout } from 'node:timers/promises'
import { Gossip } from '@carillon/gossip'

const gossip = await Gossip.create({ name: 'observer', join: process.argv.slice(2), takePart: false })
await setTimeout(2000)
for (const { name, meta } of gossip.members())
  if (name !== 'observer') process.stdout.write(`${JSON.parse(Buffer.from(meta).toString()).knows}\n`)
await gossip.close()
