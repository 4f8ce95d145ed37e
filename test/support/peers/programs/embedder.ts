// Embeds the gossip package as a cluster member. The argument is a `PeerOptions` in JSON. Output and commands
// are those of the Go program in memberlist-peer/, plus `refused` (dropped packets by cause) and `part
// yes|no` (switches between active and passive membership).
import { createInterface } from 'node:readline'
import { deriveMetalLBKey, Gossip, KeyFile, Keyring, type ProfileName } from '@carillon/gossip'
import { systemNetwork } from '@carillon/sockets'
import type { PeerOptions } from '../peer.ts'

const options = JSON.parse(process.argv[2] ?? '{}') as PeerOptions

const emit = (line: object): boolean => process.stdout.write(`${JSON.stringify(line)}\n`)
const text = (bytes: Uint8Array): string => Buffer.from(bytes).toString()
const keyOf = (hex: string): Uint8Array => new Uint8Array(Buffer.from(hex, 'hex'))

const derived = options.secret === undefined ? undefined : deriveMetalLBKey(Buffer.from(options.secret))
const keyring = new Keyring(derived ? [derived] : (options.keys ?? []).map(keyOf))
if (options.keyFile !== undefined)
  await KeyFile.open({ path: options.keyFile, keyring, pollMs: 100, settleMs: 1500, keepMs: 1500 })
let state = Buffer.from(options.state ?? '')

const gossip = await Gossip.create({
  name: options.name,
  network: systemNetwork(),
  bind: { address: options.address, port: 7946 },
  // The `fast` profile declares a member dead after a pause of 0.3 s, which a busy test machine can cause.
  profile: (options.profile ?? 'lan') as ProfileName,
  settings: {
    enableCompression: options.compress ?? true,
    deadNodeReclaimMs: (options.reclaimSeconds ?? 0) * 1000,
  },
  keyring,
  label: options.label ?? '',
  meta: Buffer.from(options.meta ?? ''),
  join: options.join,
  takePart: options.takePart ?? true,
  delegate: {
    localState: () => state,
    mergeRemoteState: (bytes, join) => emit({ event: 'state', text: text(bytes), join }),
    userMessage: bytes => emit({ event: 'message', text: text(bytes) }),
  },
  ...(options.besideSerf && { delegateVersions: [2, 5, 5] as const }),
})

for (const event of ['join', 'update', 'suspect', 'leave', 'dead'] as const)
  gossip.on(`member:${event}`, ({ name, address, meta }) => emit({ event, name, address, meta: text(meta) }))
gossip.on('member:conflict', ({ name }, address) => emit({ event: 'conflict', name, address }))
gossip.on('name:taken', address => emit({ event: 'taken', name: options.name, address }))
// The member has joined before the listeners were added.
emit({ event: 'ready' })

async function perform(line: string): Promise<unknown> {
  const [word, first = '', second = '', ...more] = line.split(' ')
  const rest = line.slice((word ?? '').length + 1)
  switch (word) {
    case 'members':
      return gossip
        .members()
        .filter(({ name }) => gossip.alive().has(name))
        .map(({ name, address, meta }) => ({ name, address, meta: text(meta) }))
    case 'health':
      return gossip.stats().healthScore
    case 'refused':
      return gossip.stats().dropped
    case 'join':
      return gossip.join(rest)
    case 'leave':
      await gossip.leave()
      return true
    case 'part':
      gossip.takePart(first === 'yes')
      return true
    case 'meta':
      gossip.publish(Buffer.from(rest))
      return true
    case 'state':
      state = Buffer.from(rest)
      return true
    case 'broadcast':
      gossip.broadcast(Buffer.from(rest))
      return true
    case 'send':
      return gossip.tell(first, Buffer.from(more.join(' ')), { reliable: second === 'stream' })
    case 'burst':
      return Promise.all(
        Array.from({ length: 1000 }, (_, i) => gossip.send(first, Buffer.from(`burst ${i}`))),
      )
    case 'key':
      if (first === 'add') keyring.add(keyOf(second))
      else if (first === 'use') keyring.use(keyOf(second))
      else if (first === 'remove') keyring.remove(keyOf(second))
      else break
      return true
  }
  throw new Error(`not understood: ${line}`)
}

// Commands run sequentially, so that responses are in order.
let queue: Promise<unknown> = Promise.resolve()
createInterface(process.stdin).on('line', line => {
  queue = queue
    .then(() => perform(line))
    .then(
      answer => emit({ answer }),
      (error: Error) => emit({ error: error.message }),
    )
})

process.once('SIGTERM', async () => {
  await gossip.leave()
  await gossip[Symbol.asyncDispose]()
  process.exit(0)
})
