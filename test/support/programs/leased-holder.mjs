// The program of docs/hosts/leased-vip.md: `leased-holder.mjs NAME VIPS PEERS KEY_FILE`, with comma-separated
// lists. It serves its name on port 8080, and prints `holds` or the error for each term.
import { once } from 'node:events'
import { createServer } from 'node:http'
import { join } from '@carillon/group'
import { holdAddress } from '@carillon/speaker'

const [name, vips, list, keyFile] = process.argv.slice(2)
const peers = list.split(',')
createServer((_, response) => response.end(name)).listen(8080)
const group = await join({ name, peers, quorum: 2, quorumLeaseMs: 500, keyFile })

group.lead(
  'primary',
  async term => {
    const results = await Promise.allSettled(vips.split(',').map(vip => holdAddress(vip, { term })))
    for (const result of results)
      process.stdout.write(`${result.status === 'fulfilled' ? 'holds' : result.reason}\n`)
    if (term.isValid()) await once(term.signal, 'abort')
    for (const result of results) if (result.status === 'fulfilled') await result.value.close()
  },
  { sticky: true },
)
