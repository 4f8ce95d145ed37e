import type { CarillonError, Clock, Logger, Metrics, Network } from '@carillon/runtime'
import { noMetrics, silentLogger, systemClock } from '@carillon/runtime'
import { checkKnownOptions, checkSwitch } from '@carillon/runtime/unstable'
import { systemNetwork } from '@carillon/sockets'
import { EventEmitter } from 'eventemitter3'
import { Engine } from './engine.ts'
import { BfdMetrics } from './metrics.ts'
import { type BfdSessionInput, bfdSettings, keyText, sessionKey } from './options.ts'
import { secureRandom } from './random.ts'
import type { Report, Runner } from './report.ts'
import type { BfdSession } from './session.ts'
import { SharedSession, type SharedSessionContext } from './shared-session.ts'
import { StallTolerantClock } from './stall-tolerant-clock.ts'
import { revive } from './status.ts'
import { type NetworkModule, ThreadRunner } from './thread.ts'

/** Options of `Bfd`. */
export interface BfdOptions {
  /**
   * The network to use. Given a module that exports a network, such as `carillon/sockets`, BFD runs in a
   * worker thread, so its sessions survive a busy main thread. Given a `Network`, it runs in the calling
   * thread.
   */
  readonly network: Network | NetworkModule
  /**
   * The clock to use when BFD runs in the calling thread; for tests.
   * @default the system clock
   */
  readonly clock?: Clock
  /**
   * Source of numbers from 0 to 1 for discriminators, ports and jitter when BFD runs in the calling thread.
   * @default a cryptographic source
   */
  readonly random?: () => number
  readonly log?: Logger
  readonly metrics?: Metrics
}

/** Events of `Bfd`. */
export interface BfdEvents {
  /** The worker thread failed to start or exited. It is restarted at most once a second. */
  'thread:failed': (error: CarillonError) => void
}

const optionNames: readonly string[] = Object.keys({
  network: true,
  clock: true,
  random: true,
  log: true,
  metrics: true,
} satisfies Record<keyof BfdOptions, true>)

const sessionOptionNames: readonly string[] = Object.keys({
  peer: true,
  local: true,
  device: true,
  vrf: true,
  multihop: true,
  profile: true,
} satisfies Record<keyof BfdSessionInput, true>)

function systemNetworkModule(): Network | NetworkModule {
  const network = systemNetwork()
  return network.threadModule === undefined ? network : { module: network.threadModule }
}

/** Runs the BFD sessions of this host, and owns their sockets and worker thread. Create one per host: the UDP ports are fixed. */
export class Bfd extends EventEmitter<BfdEvents> implements AsyncDisposable {
  readonly #log: Logger
  readonly #metrics: BfdMetrics
  readonly #runner: Runner
  readonly #context: SharedSessionContext
  readonly #sessions = new Map<number, SharedSession>()
  readonly #byKey = new Map<string, SharedSession>()
  readonly #closing = new Map<number, { readonly done: Promise<void>; readonly resolve: () => void }>()
  #nextId = 1
  /** Message of the last thread failure; undefined once a thread runs. */
  #failure: string | undefined
  #disposed: Promise<void> | undefined

  /** By default, BFD uses the system's network in a worker thread. */
  constructor(options: Partial<BfdOptions> = {}) {
    super()
    // An announcer's context is a valid argument, and has `node` too.
    checkKnownOptions('Bfd', options, [...optionNames, 'node'], { logger: 'log' })
    const { network = systemNetworkModule(), log = silentLogger, metrics = noMetrics } = options
    this.#log = log
    this.#metrics = new BfdMetrics(metrics)
    const clock = options.clock ?? systemClock
    const report = (received: Report): void => this.#receive(received)
    this.#runner =
      'module' in network
        ? new ThreadRunner({ network, clock, report })
        : new Engine({
            network,
            clock: options.clock ?? new StallTolerantClock(),
            random: options.random ?? secureRandom,
            report,
          })
    this.#context = {
      clock,
      log,
      metrics: this.#metrics,
      changed: ({ id, settings }) => this.#runner.execute({ do: 'change', id, settings }),
      unused: session => this.#close(session),
    }
  }

  /**
   * Opens a session with a peer. A setup failure (a missing address or interface, a port in use) is shown in
   * the session's status and retried every second. Calls with the same peer, source and interface share one
   * session (RFC 5881 section 2), which uses the most recent profile. Throws `BAD_BFD_OPTIONS`.
   */
  session(options: BfdSessionInput): BfdSession {
    if (this.#disposed) throw new TypeError('this Bfd is closed')
    checkKnownOptions('BFD session', options, sessionOptionNames, { interface: 'device' })
    checkSwitch('BFD session', 'multihop', options.multihop)
    const key = sessionKey(options)
    const text = keyText(key)
    const settings = bfdSettings(options.profile)
    let session = this.#byKey.get(text)
    if (session) session.change(settings)
    else {
      const id = this.#nextId++
      session = new SharedSession(id, key, settings, this.#context)
      this.#byKey.set(text, session)
      this.#sessions.set(id, session)
      this.#runner.execute({ do: 'open', id, key, settings })
    }
    return session.handle()
  }

  #receive(report: Report): void {
    switch (report.type) {
      case 'started':
      case 'changed':
      case 'updated':
        this.#sessions.get(report.id)?.update(report)
        break
      case 'closed':
        this.#closed(report.id)
        break
      case 'dropped':
        this.#metrics.dropped(report.counts)
        break
      case 'running':
        this.#failure = undefined
        this.#log.info({ urgency: report.urgency }, 'BFD worker thread started')
        break
      case 'failed': {
        const error = revive(report.error)
        const again = error.message === this.#failure
        this.#failure = error.message
        if (again) this.#log.debug({ error: error.message }, 'the BFD worker thread failed again')
        else this.#log.error({ error: error.message }, 'the BFD worker thread failed')
        this.emit('thread:failed', error)
      }
    }
  }

  #close({ id, key }: SharedSession): Promise<void> {
    if (!this.#sessions.has(id)) return Promise.resolve()
    const before = this.#closing.get(id)
    if (before) return before.done
    this.#byKey.delete(keyText(key))
    let resolve = (): void => {}
    const done = new Promise<void>(settle => {
      resolve = settle
    })
    this.#closing.set(id, { done, resolve })
    this.#runner.execute({ do: 'close', id })
    return done
  }

  #closed(id: number): void {
    const session = this.#sessions.get(id)
    this.#sessions.delete(id)
    if (session) this.#metrics.closed(session)
    this.#closing.get(id)?.resolve()
    this.#closing.delete(id)
  }

  /** This object itself, for consistency with components that expose an `events` emitter. */
  get events(): this {
    return this
  }

  /** Closes all sessions, like `await using`. */
  close(): Promise<void> {
    return this[Symbol.asyncDispose]()
  }

  /** Closes every session, as `BfdSession.close` does, then the sockets and the thread. */
  [Symbol.asyncDispose](): Promise<void> {
    this.#disposed ??= this.#end()
    return this.#disposed
  }

  async #end(): Promise<void> {
    await Promise.all([...this.#sessions.values()].map(session => this.#close(session)))
    await this.#runner[Symbol.asyncDispose]()
  }
}
