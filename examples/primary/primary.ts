// A server whose virtual IP follows the leader. Run it on each host: `primary.js VIP PEER...`.
import { execFile } from 'node:child_process'
import { once } from 'node:events'
import { createServer } from 'node:http'
import { hostname } from 'node:os'
import { argv, env, exit } from 'node:process'
import { promisify } from 'node:util'
import { holdAddress, join, type LeaderTerm } from 'carillon'

const run = promisify(execFile)
const [vip = '', ...peers] = argv.slice(2)
const name = env.NODE_NAME ?? hostname()
const group = await join({
  name,
  peers,
  keyFile: 'gossip.key',
  // A majority of the hosts must back the primary, so a network partition cannot cause a second one.
  quorum: Math.floor((peers.length + 1) / 2) + 1,
  // A failover takes about one lease, by default 1.5 s. A shorter lease can run out on a busy host.
  quorumLeaseMs: env.LEASE_MS ? Number(env.LEASE_MS) : undefined,
  // In a planned stop, the next primary waits this long for the demotion.
  stopTimeoutMs: 60_000,
})

async function runPrimary(term: LeaderTerm): Promise<void> {
  const { signal, token } = term
  console.log(`${new Date().toISOString()} term ${token} begins`)
  const server = createServer((_, response) => response.end(`${name} is the primary (token ${token})\n`))
  try {
    // Promote your database here. Clients arrive only after that.
    if (env.PROMOTE) await run(env.PROMOTE, [String(token)], { signal })
    await once(server.listen(8080), 'listening')
    // The kernel drops the VIP's traffic when the lease ends, even if this process hangs or is killed.
    await using _vip = await holdAddress(vip, { term })
    if (term.isValid()) await once(signal, 'abort')
  } finally {
    server.close().closeAllConnections()
    if (env.DEMOTE) await run(env.DEMOTE)
  }
}

group.lead('primary', runPrimary, {
  // A host that returns does not cause a second failover.
  sticky: true,
  // A host whose database is down ends its term, and is no candidate.
  healthCheck: signal => env.CHECK && run(env.CHECK, { signal }),
})

process.once('SIGTERM', () => void group.leave().then(() => exit()))
