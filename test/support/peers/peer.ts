import type { ChildProcess } from 'node:child_process'
import { createInterface } from 'node:readline'
import { eventually } from '../../support/eventually.ts'

/** An event that a peer has printed. */
export interface PeerEvent {
  /** `join`, `update`, `suspect`, `leave`, `dead`; some peers also `ready`, `conflict`, `message`, `state`. */
  readonly event: string
  /** The member that the event concerns. */
  readonly name?: string
  readonly address?: string
  readonly meta?: string
  /** The content of a user message or of user state. */
  readonly text?: string
  /** Time of receipt, from `performance.now()`. */
  readonly at: number
}

/** The options of every peer. */
export interface PeerOptions {
  readonly name: string
  /** Address to bind to and to advertise. */
  readonly address: string
  /** Addresses of members to join. */
  readonly join: readonly string[]
  /** In hex, the primary first. An empty list means gossip without a key. */
  readonly keys?: readonly string[]
  /** Path of a key file that is watched for changes; instead of `keys`, for embedded peers. */
  readonly keyFile?: string
  /** The text of a MetalLB Secret; instead of `keys`, for embedded peers. */
  readonly secret?: string
  readonly label?: string
  readonly profile?: string
  readonly compress?: boolean
  readonly meta?: string
  /** User state that push/pull carries. */
  readonly state?: string
  /** The bare library: no metadata, user state and user messages, as in MetalLB. @default false */
  readonly bare?: boolean
  /** Use the delegate protocol versions of serf, which only merges with its own kind. @default false */
  readonly besideSerf?: boolean
  /** For embedded peers: whether the node starts as an active member. @default true */
  readonly takePart?: boolean
  /** Seconds after which the name of a dead member may be reused with another address. */
  readonly reclaimSeconds?: number
}

const arrivals = ['join', 'update', 'suspect']
const departures = ['leave', 'dead']

/** `10.0.0.1:7946` and `[fd00::1]:7946`. */
export const withPort = (address: string, port = 7946): string =>
  address.includes(':') ? `[${address}]:${port}` : `${address}:${port}`

/** A gossip member process. Subclasses parse the output of each implementation. */
export abstract class Peer {
  readonly name: string
  readonly host: string
  readonly address: string
  readonly events: PeerEvent[] = []
  readonly #process: ChildProcess
  readonly #exit: Promise<number | null>
  #log = ''
  #ended = false

  constructor(host: string, options: PeerOptions, process: ChildProcess) {
    this.host = host
    this.name = options.name
    this.address = options.address
    this.#process = process
    this.#exit = new Promise(resolve =>
      process.once('exit', code => {
        this.#ended = true
        resolve(code)
      }),
    )
    process.stderr?.on('data', (chunk: Buffer) => {
      this.#log += chunk.toString()
    })
    // Ignore EPIPE after the process was killed.
    process.stdin?.on('error', () => {})
    if (process.stdout)
      createInterface(process.stdout).on('line', line => {
        this.#log += `${line}\n`
        this.read(line)
      })
  }

  /** Parses one line of standard output. */
  protected abstract read(line: string): void

  protected write(line: string): void {
    this.#process.stdin?.write(`${line}\n`)
  }

  protected note(event: Omit<PeerEvent, 'at'>): void {
    this.events.push({ ...event, at: performance.now() })
  }

  get running(): boolean {
    return !this.#ended
  }

  get pid(): number | undefined {
    return this.#process.pid
  }

  /** All output of the process, for failure messages. */
  get log(): string {
    return this.#log
  }

  /** The members according to this peer's events, including the peer itself. */
  alive(): ReadonlySet<string> {
    const names = new Set([this.name])
    for (const { event, name } of this.events) {
      if (name === undefined) continue
      if (arrivals.includes(event)) names.add(name)
      if (departures.includes(event)) names.delete(name)
    }
    return names
  }

  /** The leave and dead events since `from`, for any member or only for `name`. */
  departures(from: number, name?: string): readonly PeerEvent[] {
    return this.events.filter(
      entry =>
        entry.at >= from && departures.includes(entry.event) && (name === undefined || entry.name === name),
    )
  }

  /** Resolves with the first event since `from` that satisfies `predicate`. */
  waitForEvent(what: string, predicate: (events: PeerEvent) => boolean, from = 0): Promise<PeerEvent> {
    return eventually(`${this.name}: ${what}`, () =>
      this.events.find(entry => entry.at >= from && predicate(entry)),
    )
  }

  signal(signal: NodeJS.Signals): void {
    this.#process.kill(signal)
  }

  /** Sends SIGKILL and waits for the process to exit. */
  async kill(): Promise<void> {
    this.signal('SIGKILL')
    await this.#exit
  }

  /** Sends SIGTERM, so that the peer leaves gracefully. Resolves with the exit code. */
  stop(): Promise<number | null> {
    this.signal('SIGTERM')
    return this.#exit
  }
}
