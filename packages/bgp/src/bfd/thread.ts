import { Worker } from 'node:worker_threads'
import type { Clock } from '@carillon/runtime'
import { moduleFile, workerEnvironment } from '@carillon/runtime/unstable'
import type { Command, PlainError, Report, Runner, Snapshot } from './report.ts'
import { detectionTimeOf, initialSnapshot } from './status.ts'

/** A module that exports a network, to be imported by a thread. */
export interface NetworkModule {
  /**
   * The module's URL, such as `import.meta.resolve('carillon/sockets')`. If the module also exports
   * `setUrgency`, as `carillon/sockets` does, the thread gets a higher scheduling priority where the system
   * allows it.
   */
  readonly module: string
  /**
   * Name of the export: a `Network`, or a factory for it.
   * @default 'systemNetwork'
   */
  readonly export?: string
  /**
   * Node's command line options for the thread.
   * @default those of this process that affect the loading of modules; its preloads only if a module is not plain JavaScript
   */
  readonly execArgv?: readonly string[]
}

/** `workerData` of the thread. */
export interface ThreadData {
  readonly module: string
  readonly export: string
}

/** First message of the thread: it accepts commands. */
export interface Ready {
  readonly type: 'ready'
  /** Its scheduling: `realtime`, `priority` or `none`. */
  readonly urgency: string
}

/** Sent by the thread, and echoed by the main thread to show that it runs. */
export interface Ping {
  readonly type: 'ping'
}

/** Minimum interval between two starts of the worker thread. */
const RESTART_MS = 1000

interface RunningSession {
  open: Command & { readonly do: 'open' }
  snapshot: Snapshot | undefined
  /** Cancels the timer of `#expire`. */
  cancel: () => void
}

/**
 * Runs sessions in a worker thread, which keeps the process alive while there are sessions. If the worker
 * exits, a new worker resumes the sessions that were up from their last reported state, including
 * discriminators, so the peers do not notice. A session goes down if no worker runs it for its Detection
 * Time.
 */
export class ThreadRunner implements Runner {
  readonly #network: NetworkModule
  readonly #clock: Clock
  readonly #report: (report: Report) => void
  readonly #running = new Map<number, RunningSession>()
  readonly #closing = new Set<number>()
  #worker: Worker | undefined
  #ready = false
  #startedAt = Number.NEGATIVE_INFINITY
  #cancelRestart: (() => void) | undefined
  #ended = false

  constructor(options: {
    readonly network: NetworkModule
    readonly clock: Clock
    readonly report: (report: Report) => void
  }) {
    this.#network = options.network
    this.#clock = options.clock
    this.#report = options.report
  }

  execute(command: Command): void {
    const { id } = command
    if (command.do === 'open') this.#running.set(id, { open: command, snapshot: undefined, cancel: () => {} })
    const running = this.#running.get(id)
    if (running === undefined) return
    if (command.do === 'change') running.open = { ...running.open, settings: command.settings }
    if (command.do === 'close') {
      this.#closing.add(id)
      if (!this.#ready) this.#remove(id)
    }
    if (this.#ready) this.#worker?.postMessage(command)
    this.#ensureThread()
  }

  /** Starts a thread if there are sessions, and none runs or is about to start. */
  #ensureThread(): void {
    const idle = this.#running.size === 0
    if (idle) this.#worker?.unref()
    else this.#worker?.ref()
    if (idle || this.#worker || this.#cancelRestart || this.#ended) return
    const wait = Math.max(0, this.#startedAt + RESTART_MS - this.#clock.now())
    if (wait === 0) this.#start()
    else this.#cancelRestart = this.#clock.after(wait, () => this.#start())
  }

  #start(): void {
    this.#cancelRestart = undefined
    this.#startedAt = this.#clock.now()
    const { execArgv, export: name = 'systemNetwork', module } = this.#network
    const data: ThreadData = { module, export: name }
    // `.ts` when run from the sources.
    const here = moduleFile(import.meta.url)
    const program = new URL(here.endsWith('.ts') ? './worker.ts' : './worker.js', here)
    const worker = new Worker(program, {
      name: 'carillon-bfd',
      workerData: data,
      ...(execArgv ? { execArgv: [...execArgv] } : workerEnvironment([program.href, module])),
    })
    this.#worker = worker
    let failure: unknown
    worker.on('message', (message: Report | Ready | Ping) => {
      if (message.type === 'ping') worker.postMessage(message)
      else this.#receive(message)
    })
    worker.on('error', error => {
      failure = error
    })
    worker.on('exit', code => {
      if (!this.#ended) this.#exited(failure ?? new Error(`exited with code ${code}`))
    })
  }

  #receive(message: Report | Ready): void {
    if ('snapshot' in message) {
      const running = this.#running.get(message.id)
      if (running) running.snapshot = message.snapshot
    }
    if (message.type === 'ready') {
      this.#openSessions()
      this.#report({ type: 'running', urgency: message.urgency })
    } else if (message.type === 'closed') this.#remove(message.id)
    else this.#report(message)
  }

  /** Opens every session in the new thread. */
  #openSessions(): void {
    this.#ready = true
    for (const { cancel, open, snapshot } of this.#running.values()) {
      cancel()
      const resume = snapshot?.session.state === 'up' && {
        session: snapshot.session,
        since: snapshot.since,
        counters: snapshot.counters,
      }
      this.#worker?.postMessage({ ...open, ...(resume && { resume }) })
    }
    this.#ensureThread()
  }

  #remove(id: number): void {
    this.#running.get(id)?.cancel()
    this.#running.delete(id)
    this.#closing.delete(id)
    this.#report({ type: 'closed', id })
    this.#ensureThread()
  }

  #exited(cause: unknown): void {
    const why = cause instanceof Error ? cause.message : String(cause)
    const error: PlainError = {
      code: 'BFD_THREAD_FAILED',
      message: `the BFD worker thread failed: ${why}`,
      details: { module: this.#network.module, why },
    }
    this.#worker = undefined
    this.#ready = false
    for (const id of [...this.#closing]) this.#remove(id)
    for (const [id, running] of this.#running) {
      running.cancel()
      const last = running.snapshot ?? initialSnapshot(running.open.settings, this.#clock)
      const snapshot = { ...last, problem: error }
      running.snapshot = snapshot
      this.#report({ type: 'updated', id, snapshot })
      const { session } = snapshot
      const detectionMs = session.state === 'up' ? detectionTimeOf(session) : undefined
      running.cancel =
        detectionMs === undefined ? () => {} : this.#clock.after(detectionMs, () => this.#expire(id, running))
    }
    this.#report({ type: 'failed', error })
    this.#ensureThread()
  }

  /** Marks a session as down after a Detection Time without a worker: by now the peer has declared it down too. */
  #expire(id: number, running: RunningSession): void {
    const problem = running.snapshot?.problem
    const snapshot = { ...initialSnapshot(running.open.settings, this.#clock), problem }
    running.snapshot = snapshot
    this.#report({ type: 'changed', id, from: 'up', cause: 'thread', snapshot })
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#ended = true
    this.#cancelRestart?.()
    for (const { cancel } of this.#running.values()) cancel()
    await this.#worker?.terminate()
  }
}
