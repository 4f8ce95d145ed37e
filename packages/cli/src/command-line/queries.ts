import type { GetStatus } from '../client.ts'
import type { FollowEvents } from '../follow-events.ts'
import type { Printer } from '../terminal.ts'
import type { Command, FlagOrigins } from './command.ts'
import type { Flags, Options } from './flags/flag.ts'
import { checkFlag, drainFlags, followFlag, peerFlag, type QueryOptions } from './flags/queries.ts'
import { jsonFlag } from './flags/shared.ts'

/** How the commands that query a running speaker reach it. */
export interface SpeakerAccess<F extends Flags> {
  /** The flags that select the speaker. */
  readonly flags: F
  /** Replaces the defaults of those flags by the settings of the running speaker. */
  locate?(options: Options<F>, origins: FlagOrigins): Promise<Options<F>>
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
    words: Pick<Command, 'name' | 'summary' | 'help' | 'argument'>,
    own: G,
    run: (
      options: QueryOptions & Options<G> & Options<F>,
      terminal: Printer,
      argument: string,
    ) => Promise<number>,
  ): Command => ({
    ...words,
    flags: { ...access.flags, ...jsonFlag, ...own },
    async run(
      given: Options<typeof jsonFlag> & Options<G> & Options<F>,
      terminal: Printer,
      argument: string,
      origins: FlagOrigins,
    ) {
      const options = { ...given, ...(await access.locate?.(given, origins)) }
      return run({ ...options, getStatus: access.getStatus(options) }, terminal, argument)
    },
  })
  const never = new Promise<never>(() => {})

  return [
    query(
      {
        name: 'members',
        summary: 'Show the cluster members, as a running speaker sees them',
        help: {
          examples: [['Find nodes that are down or ineligible', 'members']],
          page: 'operations/troubleshooting.md',
        },
      },
      {},
      async (options, terminal) => (await import('../commands/members.ts')).members(options, terminal),
    ),
    query(
      {
        name: 'status',
        summary: 'Show which node announces each IP, and any problems',
        help: {
          examples: [
            ['List the owner and the standby of each VIP', 'status'],
            ['In a script: exit with 1 if a VIP is down or degraded', 'status --check'],
          ],
          page: 'operations/monitoring.md',
        },
      },
      checkFlag,
      async (options, terminal) => (await import('../commands/status.ts')).status(options, terminal),
    ),
    query(
      {
        name: 'where',
        summary: 'Show which node announces an IP or a Service',
        help: {
          examples: [
            ['Find the owner of a VIP', 'where 192.168.1.240'],
            ["Find the owner of a Service's IPs", 'where default/web'],
          ],
          page: 'operations/troubleshooting.md',
        },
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
        help: {
          examples: [['Show how the nodes rank for a VIP', 'explain 192.168.1.240']],
          page: 'network/failover.md',
        },
        argument: '<address or namespace/name>',
      },
      {},
      async (options, terminal, what) =>
        (await import('../commands/explain.ts')).explain(what, options, terminal),
    ),
    {
      name: 'bgp',
      summary: 'Show the BGP sessions and routes of a running speaker',
      help: {
        examples: [
          ['Check that the sessions are established', 'bgp sessions'],
          ['List the routes for each router', 'bgp routes'],
        ],
        page: 'network/bgp.md',
      },
      commands: [
        query(
          {
            name: 'sessions',
            summary: 'Show the BGP sessions: peer, state, uptime, capabilities and errors',
            help: {
              examples: [['Check that the sessions are established', 'bgp sessions']],
              page: 'network/bgp.md',
            },
          },
          peerFlag,
          async (options, terminal) => (await import('../commands/bgp.ts')).bgpSessions(options, terminal),
        ),
        query(
          {
            name: 'routes',
            summary: 'Show the routes for each peer, and whether they are announced',
            help: {
              examples: [['List the routes for one BGPPeer', 'bgp routes --peer router-a']],
              page: 'network/bgp.md',
            },
          },
          peerFlag,
          async (options, terminal) => (await import('../commands/bgp.ts')).bgpRoutes(options, terminal),
        ),
      ],
    },
    query(
      {
        name: 'pools',
        summary: 'Show address pool usage, and the Services that are waiting for an IP',
        help: {
          examples: [['Find out why a Service has no IP', 'pools']],
          page: 'kubernetes/pools.md',
        },
      },
      {},
      async (options, terminal) => (await import('../commands/pools.ts')).pools(options, terminal),
    ),
    query(
      {
        name: 'events',
        summary: 'Show the recent events of a running speaker',
        help: {
          examples: [
            ['List recent failovers and other events', 'events'],
            ['Watch new events until Ctrl-C', 'events --follow'],
          ],
          page: 'operations/monitoring.md',
        },
      },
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
        help: {
          examples: [
            ['Preview a drain; nothing changes', 'drain node-a'],
            ...(access.onHost
              ? [['As root on node-a: hand its VIPs over until --release', 'drain node-a --hold'] as const]
              : []),
          ],
          page: 'operations/maintenance.md',
        },
        argument: '<node>',
      },
      drainFlags,
      async (options, terminal, node) =>
        (await import('../commands/drain.ts')).drain(node, { ...options, onHost: access.onHost }, terminal),
    ),
  ]
}
