import type { GetStatus } from '../client.ts'
import type { FollowEvents } from '../follow-events.ts'
import type { Printer } from '../terminal.ts'
import type { Command } from './command.ts'
import type { Flags, Options } from './flags/flag.ts'
import { checkFlag, drainFlags, followFlag, peerFlag, type QueryOptions } from './flags/queries.ts'
import { jsonFlag } from './flags/shared.ts'

/** How the commands that query a running speaker reach it. */
export interface SpeakerAccess<F extends Flags> {
  /** The flags that select the speaker. */
  readonly flags: F
  /** Gets the status of the selected speaker. */
  getStatus(options: Options<F>): GetStatus
  /** Follows the events of the selected speaker. */
  listen(options: Options<F>): FollowEvents
  /** Whether the speaker may be on this host, in which case `drain --hold` can drain it. */
  readonly onHost: boolean
}

/** The commands that query a running speaker. */
export function queryCommands<F extends Flags>(access: SpeakerAccess<F>): readonly Command[] {
  const query = <G extends Flags>(
    words: Pick<Command, 'name' | 'summary' | 'argument'>,
    own: G,
    run: (
      options: QueryOptions & Options<G> & Options<F>,
      terminal: Printer,
      argument: string,
    ) => Promise<number>,
  ): Command => ({
    ...words,
    flags: { ...access.flags, ...jsonFlag, ...own },
    run: (options: Options<typeof jsonFlag> & Options<G> & Options<F>, terminal: Printer, argument: string) =>
      run({ ...options, getStatus: access.getStatus(options) }, terminal, argument),
  })
  const never = new Promise<never>(() => {})

  return [
    query(
      { name: 'members', summary: 'Show the cluster members, as a running speaker sees them' },
      {},
      async (options, terminal) => (await import('../commands/members.ts')).members(options, terminal),
    ),
    query(
      { name: 'status', summary: 'Show which node announces each IP, and any problems' },
      checkFlag,
      async (options, terminal) => (await import('../commands/status.ts')).status(options, terminal),
    ),
    query(
      {
        name: 'where',
        summary: 'Show which node announces an IP or a Service',
        argument: '<address or namespace/name>',
      },
      {},
      async (options, terminal, what) =>
        (await import('../commands/where.ts')).where(what, options, terminal),
    ),
    query(
      {
        name: 'explain',
        summary: 'Show why a node was elected for a Service, and the failover order',
        argument: '<address or namespace/name>',
      },
      {},
      async (options, terminal, what) =>
        (await import('../commands/explain.ts')).explain(what, options, terminal),
    ),
    {
      name: 'bgp',
      summary: 'Show the BGP sessions and routes of a running speaker',
      commands: [
        query(
          {
            name: 'sessions',
            summary: 'Show the BGP sessions: peer, state, uptime, capabilities and errors',
          },
          peerFlag,
          async (options, terminal) => (await import('../commands/bgp.ts')).bgpSessions(options, terminal),
        ),
        query(
          { name: 'routes', summary: 'Show the routes for each peer, and whether they are announced' },
          peerFlag,
          async (options, terminal) => (await import('../commands/bgp.ts')).bgpRoutes(options, terminal),
        ),
      ],
    },
    query(
      {
        name: 'pools',
        summary: 'Show address pool usage, and the Services that are waiting for an IP',
      },
      {},
      async (options, terminal) => (await import('../commands/pools.ts')).pools(options, terminal),
    ),
    query(
      { name: 'events', summary: 'Show the recent events of a running speaker' },
      followFlag,
      async (options, terminal) => {
        const { events } = await import('../commands/events.ts')
        const { systemClock: clock } = await import('@carillon/core')
        const stopped = options.follow ? (await import('../shutdown/stop.ts')).stopSignal() : never
        return events(options, terminal, { clock, stopped, listen: access.listen(options) })
      },
    ),
    query(
      {
        name: 'drain',
        summary: "Show which nodes would take over a node's IPs; with --hold, hand them over",
        argument: '<node>',
      },
      drainFlags,
      async (options, terminal, node) =>
        (await import('../commands/drain.ts')).drain(node, { ...options, onHost: access.onHost }, terminal),
    ),
  ]
}
