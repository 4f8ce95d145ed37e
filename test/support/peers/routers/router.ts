import type { RouteFamily, SessionState } from '@carillon/bgp'
import type { OriginConfig, RouterConfig } from './router-config.ts'

/** A session as the router sees it. */
export interface RouterSession {
  /** Address, or the interface where the neighbour is unnumbered. */
  readonly neighbor: string
  readonly state: SessionState
  readonly remoteAs: number
  readonly remoteRouterId: string
  /** The capabilities that the neighbour advertised, by Carillon's names. Empty until the session is established. */
  readonly capabilities: readonly string[]
  /** Number of routes accepted from the neighbour. */
  readonly received: number
  /** The negotiated value in seconds; 0 where the router does not report it. */
  readonly holdTime: number
  /** The router's own text for the last session loss, or ''. */
  readonly lastError: string
}

/** A path to a prefix from a neighbour. */
export interface RouterPath {
  readonly neighbor: string
  /** The global next hop if there is one, otherwise the link-local next hop. */
  readonly nextHop: string
  readonly asPath: readonly number[]
  readonly localPref?: number
  readonly med?: number
  /** `65000:1`, in numeric order. */
  readonly communities: readonly string[]
  /** `65000:1:2`, in numeric order. */
  readonly largeCommunities: readonly string[]
  /** Retained while the neighbour restarts (RFC 4724). */
  readonly stale: boolean
}

/** A BFD session as the router sees it. */
export interface RouterBfd {
  readonly neighbor: string
  readonly state: 'adminDown' | 'down' | 'init' | 'up'
  /** The transmit interval in milliseconds; 0 where the router does not report it. */
  readonly transmitMs: number
  /** The detection time in milliseconds; 0 where the router does not report it. */
  readonly detectMs: number
}

/** A third-party router in a lab host. */
export interface Router extends AsyncDisposable {
  /** `FRR 8.4.4` */
  readonly version: string
  /** The lab's name of its host. */
  readonly host: string
  readonly config: RouterConfig
  readonly running: boolean
  /** Process id of the daemon that speaks BGP. */
  readonly pid: number | undefined
  /** All output of the router, for failure messages. */
  readonly log: string
  sessions(): Promise<readonly RouterSession[]>
  /** The routes from its neighbours for a family: paths by prefix. */
  routes(family: RouteFamily): Promise<ReadonlyMap<string, readonly RouterPath[]>>
  bfd(): Promise<readonly RouterBfd[]>
  /** Replaces the routes that the router originates. */
  originate(routes: readonly OriginConfig[]): Promise<void>
  /** Sends a ROUTE-REFRESH request to a neighbour (RFC 2918). */
  refresh(neighbor: string): Promise<void>
  /** Resets a session with a NOTIFICATION. */
  clear(neighbor: string): Promise<void>
  /** Shuts a session down administratively, with a shutdown message (RFC 9003). */
  shut(neighbor: string, text: string): Promise<void>
  /** Stops the router gracefully. */
  stop(): Promise<void>
  /** kill -9. */
  kill(): Promise<void>
  /** Starts a stopped router, optionally with configuration changes. */
  start(changes?: Partial<RouterConfig>): Promise<void>
}

const states: readonly SessionState[] = [
  'Idle',
  'Connect',
  'Active',
  'OpenSent',
  'OpenConfirm',
  'Established',
]

/** Maps a router's state name to the RFC 4271 state. Router-specific states count as Idle. */
export const sessionState = (word: string): SessionState => states.find(state => state === word) ?? 'Idle'

const numbers = (text: string): readonly number[] => text.split(':').map(Number)

/** Puts communities, standard or large, in numeric order. */
export const inOrder = (communities: readonly string[]): readonly string[] =>
  [...communities].sort((a, b) => {
    const right = numbers(b)
    const differing = numbers(a)
      .map((part, i) => part - (right[i] ?? 0))
      .find(difference => difference !== 0)
    return differing ?? 0
  })
