// Embeds a BGP speaker. The argument is a `SpeakerArguments` in JSON. Reads one JSON command per line from
// standard input, and prints events and responses as JSON lines.
import { createInterface } from 'node:readline'
import {
  type BgpPeer,
  type BgpRoute,
  BgpSpeaker,
  bfdWatcher,
  type ImportOptions,
  type RouteChanges,
} from '@carillon/bgp'
import { Bfd } from '@carillon/bgp/bfd'
import { type Logger, noMetrics, systemClock } from '@carillon/core'
import { openKernelReconciler, reconcileRoutes } from '@carillon/host'
import { systemNetwork } from '@carillon/sockets'

/** The arguments of the program. */
export interface SpeakerArguments {
  readonly node: string
  /** The port to listen on. If absent, the speaker listens on 179, and only if a peer is passive. */
  readonly listen?: number
  readonly importRoutes?: ImportOptions
}

/** Commands accepted on standard input. */
export type SpeakerCommand =
  | { readonly do: 'peers'; readonly peers: readonly BgpPeer[] }
  | { readonly do: 'routes'; readonly peer: string; readonly routes: readonly BgpRoute[] }
  /** Announces `count` generated routes, starting at 10.100.0.0/32, in addition to `routes`. */
  | {
      readonly do: 'many'
      readonly peer: string
      readonly count: number
      readonly routes: readonly BgpRoute[]
    }
  | { readonly do: 'change'; readonly peer: string; readonly changes: RouteChanges }
  | { readonly do: 'sessions' }
  /** Reports current and peak resident memory in bytes, and CPU time in milliseconds. */
  | { readonly do: 'usage' }

const options = JSON.parse(process.argv[2] ?? '{}') as SpeakerArguments

const emit = (line: object): boolean => process.stdout.write(`${JSON.stringify(line)}\n`)

const logger = (bound: object): Logger => {
  const line =
    (level: string) =>
    (fields: object, message: string): void => {
      process.stderr.write(`${JSON.stringify({ level, ...bound, ...fields, message })}\n`)
    }
  return {
    error: line('error'),
    warn: line('warn'),
    info: line('info'),
    debug: line('debug'),
    trace: () => {},
    child: more => logger({ ...bound, ...more }),
  }
}
const log = logger({})

const bfd = new Bfd({ network: { module: import.meta.resolve('@carillon/sockets') }, log })

const speaker = new BgpSpeaker({
  clock: systemClock,
  network: reconcileRoutes(systemNetwork(), openKernelReconciler()),
  random: Math.random,
  log,
  metrics: noMetrics,
  bfd: bfdWatcher(bfd),
  node: options.node,
  ...(options.listen !== undefined && { listen: { port: options.listen } }),
  ...(options.importRoutes && { importRoutes: options.importRoutes }),
})

speaker.events.on('peer:up', peer => emit({ event: 'up', peer }))
speaker.events.on('peer:down', (peer, { code, message }) => emit({ event: 'down', peer, code, message }))
speaker.events.on('session:changed', ({ peer, state }) => emit({ event: 'state', peer, state }))

const many = (count: number): readonly BgpRoute[] =>
  Array.from({ length: count }, (_, i) => ({
    prefix: `10.${100 + (i >> 16)}.${(i >> 8) & 255}.${i & 255}/32`,
  }))

function perform(command: SpeakerCommand): unknown {
  switch (command.do) {
    case 'peers':
      return speaker.setPeers(command.peers) ?? null
    case 'routes':
      return speaker.setRoutes(command.peer, command.routes) ?? null
    case 'many':
      return speaker.setRoutes(command.peer, [...many(command.count), ...command.routes]) ?? null
    case 'change':
      return speaker.changeRoutes(command.peer, command.changes) ?? null
    case 'sessions':
      return speaker.sessions()
    case 'usage': {
      const { user, system } = process.cpuUsage()
      return {
        rss: process.memoryUsage.rss(),
        most: process.resourceUsage().maxRSS * 1024,
        cpuMs: (user + system) / 1000,
      }
    }
  }
}

createInterface(process.stdin).on('line', line => {
  try {
    emit({ answer: perform(JSON.parse(line) as SpeakerCommand) })
  } catch (error) {
    const { code, message } = error as Error & { readonly code?: string }
    emit({ error: message, code })
  }
})

process.once('SIGTERM', async () => {
  await speaker.close()
  await bfd[Symbol.asyncDispose]()
  process.exit(0)
})

await speaker.start()
emit({ event: 'ready' })
