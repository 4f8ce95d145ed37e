// config-hashes.mjs PEER KEY_FILE: prints the configuration hash that each speaker publishes, without becoming a member.
import { setTimeout } from 'node:timers/promises'
import { Gossip } from '@carillon/gossip'

const [peer, keyFile] = process.argv.slice(2)
const gossip = await Gossip.create({ name: 'observer', join: [peer], keyFile, takePart: false })
await setTimeout(2000)
for (const { name, meta } of gossip.members())
  if (name !== 'observer') process.stdout.write(`${JSON.parse(Buffer.from(meta).toString()).knows}\n`)
await gossip.close()
