import type { Clock } from '@carillon/core'
import type { MemoryMachine, MemoryProcess, ProcessOptions } from '@carillon/core/testing'

export interface StopOptions {
  /** A planned restart: the program starts again soon. */
  readonly restart?: boolean
}

/** A program that has been started on a node. */
export interface Instance {
  readonly ready: Promise<void>
  /** Whether the program reports that this node holds the VIP. */
  holds(address: string): boolean
  close(options?: StopOptions): Promise<void>
}

/** What a program knows about its host. */
export interface Environment extends ProcessOptions {
  readonly name: string
  /** The addresses of all nodes. */
  readonly peers: readonly string[]
}

export type Program<Started extends Instance> = (environment: Environment) => Promise<Started>

/** As with systemd's `RestartSec`. */
const restartMs = 100

/** A machine with a service manager, which keeps a program running unless a fault holds it down. */
export class SiteNode<Started extends Instance = Instance> {
  readonly name: string
  readonly machine: MemoryMachine
  process: MemoryProcess | undefined
  instance: Started | undefined
  phase: 'down' | 'starting' | 'ready' | 'closing' = 'down'
  /** When the latest process was started. */
  startedAt = Number.NEGATIVE_INFINITY
  /** Whether the last stop was a planned restart. */
  isRestarting = false
  /** Whether the program is down because it has completed a graceful stop. */
  hasStopped = false
  readonly #clock: Clock
  readonly #peers: () => readonly string[]
  #program: Program<Started> | undefined
  #inhibitions = 0

  constructor(machine: MemoryMachine, clock: Clock, peers: () => readonly string[]) {
    this.name = machine.name
    this.machine = machine
    this.#clock = clock
    this.#peers = peers
  }

  get address(): string {
    return this.machine.host.addresses[0] ?? ''
  }

  holds(address: string): boolean {
    return this.instance?.holds(address) ?? false
  }

  /** Resolves when the program is ready. Does nothing while it runs, or is inhibited. */
  async start(program: Program<Started> | undefined = this.#program): Promise<void> {
    this.#program = program
    if (!program || this.process || this.#inhibitions > 0) return
    const process = this.machine.spawn()
    this.process = process
    this.phase = 'starting'
    this.startedAt = this.#clock.now()
    this.hasStopped = false
    const instance = await program({ ...process.options, name: this.name, peers: this.#peers() })
    if (this.process !== process) return
    this.instance = instance
    await instance.ready
    if (this.process === process && this.phase === 'starting') this.phase = 'ready'
  }

  /** Prevents a start until the returned function is called, which then starts the program. */
  inhibit(): () => void {
    this.#inhibitions++
    const retry = (): void => {
      if (this.phase === 'closing') this.#clock.after(restartMs, retry)
      else void this.start()
    }
    return () => {
      this.#inhibitions--
      retry()
    }
  }

  /** SIGKILL. */
  kill(): void {
    this.process?.kill()
    this.process = undefined
    this.instance = undefined
    this.phase = 'down'
  }

  /** SIGTERM. Resolves when the program has exited. */
  async stop(options: StopOptions = {}): Promise<void> {
    const { process, instance } = this
    if (!process || this.phase === 'closing') return
    this.phase = 'closing'
    this.isRestarting = options.restart === true
    await new Promise<void>(process.mainThread.enter)
    await instance?.close(options)
    if (this.process !== process) return
    this.kill()
    this.hasStopped = instance !== undefined
  }
}
