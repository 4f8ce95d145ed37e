import { createInterface } from 'node:readline'
import type { BgpPeer, BgpRoute, RouteChanges, SessionStatus } from '@carillon/bgp'
import type { LabNet } from '@carillon/cli/unstable'
import { eventually, type WaitOptions } from '../../support/eventually.ts'
import type { SpeakerArguments, SpeakerCommand } from './programs/speaker.ts'
import { Daemon } from './routers/daemon.ts'
import { transpiled } from './transpiled.ts'

/** An event of the speaker. */
export interface SpeakerEvent {
  readonly event: 'ready' | 'up' | 'down' | 'state'
  readonly peer: string
  readonly state?: string
  /** Code of the error that brought a session down. */
  readonly code?: string
  readonly message?: string
  /** Time of receipt, from `performance.now()`. */
  readonly at: number
}

/** Current and peak resident memory in bytes, and CPU time in milliseconds. */
export interface SpeakerUsage {
  readonly rss: number
  readonly most: number
  readonly cpuMs: number
}

interface PendingRequest {
  readonly resolve: (answer: unknown) => void
  readonly reject: (error: Error) => void
}

/** Carillon's BGP speaker as a child process (`programs/speaker.ts`) in a lab host. */
export class OurSpeaker implements AsyncDisposable {
  readonly host: string
  readonly events: SpeakerEvent[] = []
  readonly #daemon: Daemon
  readonly #pending: PendingRequest[] = []

  private constructor(net: LabNet, host: string, program: string, options: SpeakerArguments) {
    this.host = host
    this.#daemon = new Daemon(net, host, process.execPath, [program, JSON.stringify(options)], {
      stdio: ['pipe', 'pipe', 'pipe'],
    })
    const { stdin, stdout } = this.#daemon.streams
    // Ignore EPIPE after the process was killed.
    stdin?.on('error', () => {})
    if (stdout) createInterface(stdout).on('line', line => this.#read(line))
  }

  /** Resolves once the process accepts commands. */
  static async start(
    net: LabNet,
    host: string,
    options: Partial<SpeakerArguments> = {},
  ): Promise<OurSpeaker> {
    const speaker = new OurSpeaker(net, host, await transpiled('speaker'), { node: host, ...options })
    await eventually(`the speaker on ${host} to be ready`, () =>
      speaker.events.find(({ event }) => event === 'ready'),
    ).catch((error: Error) => {
      throw new Error(`${error.message}\n${speaker.log}`)
    })
    return speaker
  }

  #read(line: string): void {
    const parsed = JSON.parse(line) as {
      readonly event?: SpeakerEvent['event']
      readonly answer?: unknown
    } & {
      readonly error?: string
    }
    if (parsed.event !== undefined) this.events.push({ ...(parsed as SpeakerEvent), at: performance.now() })
    else if (parsed.error !== undefined) this.#pending.shift()?.reject(new Error(parsed.error))
    else this.#pending.shift()?.resolve(parsed.answer)
  }

  #request<T>(command: SpeakerCommand): Promise<T> {
    return new Promise((resolve, reject) => {
      this.#pending.push({ resolve: resolve as (answer: unknown) => void, reject })
      this.#daemon.streams.stdin?.write(`${JSON.stringify(command)}\n`)
    })
  }

  get log(): string {
    return this.#daemon.log
  }

  get running(): boolean {
    return this.#daemon.running
  }

  get pid(): number | undefined {
    return this.#daemon.pid
  }

  peers(...peers: readonly BgpPeer[]): Promise<void> {
    return this.#request({ do: 'peers', peers })
  }

  routes(peer: string, ...routes: readonly BgpRoute[]): Promise<void> {
    return this.#request({ do: 'routes', peer, routes })
  }

  /** Announces `count` generated routes, starting at 10.100.0.0/32, in addition to `routes`. */
  many(peer: string, count: number, ...routes: readonly BgpRoute[]): Promise<void> {
    return this.#request({ do: 'many', peer, count, routes })
  }

  change(peer: string, changes: RouteChanges): Promise<void> {
    return this.#request({ do: 'change', peer, changes })
  }

  /** The status of all sessions. Dates are strings, because the status travels as JSON. */
  sessions(): Promise<readonly SessionStatus[]> {
    return this.#request({ do: 'sessions' })
  }

  async session(peer: string): Promise<SessionStatus> {
    const found = (await this.sessions()).find(entry => entry.peer === peer)
    if (!found) throw new Error(`the speaker on ${this.host} has no peer ${peer}`)
    return found
  }

  usage(): Promise<SpeakerUsage> {
    return this.#request({ do: 'usage' })
  }

  /** Waits until the status of the session with `peer` satisfies `predicate`. */
  until(peer: string, what: string, predicate: (status: SessionStatus) => boolean): Promise<SessionStatus> {
    let last: SessionStatus | undefined
    const poll = async (): Promise<SessionStatus | undefined> => {
      last = await this.session(peer)
      return predicate(last) ? last : undefined
    }
    return eventually(`${this.host}: ${peer} ${what}`, poll).catch((error: Error) => {
      throw new Error(`${error.message}\n${JSON.stringify(last)}\n${this.log}`)
    })
  }

  established(peer: string): Promise<SessionStatus> {
    return this.until(peer, 'is established', ({ state }) => state === 'Established')
  }

  /**
   * Waits until the session with a peer goes down after `from` (on `performance.now()`), and returns that
   * event. The status is no substitute: reconnect attempts soon overwrite its last error.
   */
  lost(peer: string, from: number, options?: WaitOptions): Promise<SpeakerEvent> {
    return eventually(
      `${this.host}: the session with ${peer} is lost`,
      () => this.events.find(entry => entry.event === 'down' && entry.peer === peer && entry.at > from),
      options,
    )
  }

  /** Stops the speaker gracefully with SIGTERM. */
  stop(): Promise<void> {
    return this.#daemon.stop()
  }

  /** kill -9. */
  kill(): Promise<void> {
    return this.#daemon.kill()
  }

  signal(signal: NodeJS.Signals): void {
    this.#daemon.signal(signal)
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.kill()
  }
}
