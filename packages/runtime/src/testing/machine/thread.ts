import type { Clock } from '../../clock.ts'

/** Packets beyond this backlog are dropped, as by a full socket buffer. */
const maxBacklog = 1000
/** Timers fire up to this much late, so that the timers of different threads have no fixed order. */
const maxLatenessMs = 0.2

/** The event loop of a simulated thread. Code takes no time; only pauses and a shortage of CPU time delay it. */
export class MemoryThread {
  /** Its timers run in this thread. Like Node's, they take whole milliseconds, and at least one. */
  readonly clock: Clock
  readonly #time: Clock
  readonly #overdue: (() => void)[] = []
  readonly #input: (() => void)[] = []
  #pauses = 0
  #waitMs = 0
  #waitedMs = 0
  #slices = 0
  #isWaking = false
  #hasExited = false

  constructor(time: Clock, random: () => number) {
    const origin = time.now()
    this.#time = time
    this.clock = {
      now: () => time.now() - origin,
      date: () => time.date(),
      after: (ms, run) => {
        let isCancelled = false
        const cancel = time.after(Math.max(1, Math.ceil(ms)) + maxLatenessMs * random(), () =>
          this.#run(() => isCancelled || run(), this.#overdue),
        )
        return () => {
          isCancelled = true
          cancel()
        }
      },
    }
  }

  get isRunning(): boolean {
    return this.#pauses === 0 && !this.#hasExited
  }

  /** The scheduler's statistics, in the format of /proc/self/schedstat. */
  get schedstat(): string {
    return `0 ${Math.round(this.#waitedMs * 1e6)} ${this.#slices}`
  }

  /** Runs a task in this thread: now, or after the backlog. */
  readonly enter = (task: () => void): void => this.#run(task, this.#input)

  /** As `enter`, for the handler of a packet, which is dropped if the backlog is full. */
  deliver(task: () => void): void {
    if (this.#input.length < maxBacklog) this.enter(task)
  }

  /** Blocks the thread until the returned function is called. As in Node, overdue timers then run before queued input. */
  pause(): () => void {
    this.#pauses++
    return once(() => {
      this.#pauses--
      this.#wake()
    })
  }

  /** Makes each wake-up wait `waitMs` for a CPU, until the returned function is called. */
  starve(waitMs: number): () => void {
    this.#waitMs += waitMs
    return once(() => {
      this.#waitMs -= waitMs
    })
  }

  /** Discards all present and future tasks. */
  exit(): void {
    this.#hasExited = true
  }

  #run(task: () => void, queue: (() => void)[]): void {
    if (this.#hasExited) return
    if (this.#pauses > 0 || this.#isWaking || this.#waitMs > 0) {
      queue.push(task)
      this.#wake()
      return
    }
    this.#slices++
    task()
  }

  #wake(): void {
    if (!this.isRunning || this.#isWaking) return
    this.#isWaking = true
    this.#waitedMs += this.#waitMs
    this.#slices++
    this.#time.after(this.#waitMs, this.#runBacklog)
  }

  /** One task per timer, so that the promises of a task settle before the next task. */
  readonly #runBacklog = (): void => {
    const task = this.isRunning ? (this.#overdue.shift() ?? this.#input.shift()) : undefined
    this.#isWaking = task !== undefined
    if (!task) return
    this.#time.after(0, this.#runBacklog)
    task()
  }
}

/** Combines the functions that end a fault. Further calls have no effect. */
export const once =
  (...ends: (() => void)[]): (() => void) =>
  () => {
    for (const end of ends.splice(0)) end()
  }
