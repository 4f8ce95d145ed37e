import { silentLogger } from '@carillon/core'
import { FakeClock, type MemoryHost, MemoryNetwork, seededRandom } from '@carillon/core/testing'
import { type Group, join, type Term, TokenRefused } from '@carillon/group'
import { Freezer } from './freezer.ts'
import { JumpyClock } from './jumpy-clock.ts'

/** Milliseconds between two writes of a task. */
const writeMs = 50

/** One process of a member. */
export interface Worker {
  readonly name: string
  readonly host: MemoryHost
  readonly freezer: Freezer
  readonly clock: JumpyClock
  readonly group: Group
  /** Sequence numbers received, by sending process. */
  readonly received: Map<string, number[]>
}

/** The shared store's record for a task: the highest fencing token and the time of the last write. */
interface Row {
  token: number
  writtenAt: number
}

/**
 * Simulated group members that lead tasks and write to a shared store. Every write carries a fencing token
 * and every message a sequence number, so that violations of either guarantee can be recorded.
 */
export class SimulatedWorkers {
  readonly clock: FakeClock = new FakeClock()
  readonly network: MemoryNetwork
  readonly random: () => number
  readonly workers = new Set<Worker>()
  readonly rows: ReadonlyMap<string, Row>
  /** The term that used each token, keyed by task and token. Two terms with the same token are a violation. */
  readonly terms = new Map<string, string>()
  readonly violations: string[] = []
  readonly #running = new Map<string, Set<Worker>>()
  /** The newest term of each task. */
  readonly #lastTerms = new Map<string, Term & { readonly worker: Worker }>()
  readonly #quorum: number | undefined
  #processes = 0
  #messages = 0

  /** With a `quorum`, DNS is slow at times, every other task is sticky, and overlapping terms are violations. */
  constructor(seed: number, tasks: readonly string[], quorum?: number) {
    this.#quorum = quorum
    this.random = seededRandom(seed)
    this.network = new MemoryNetwork({ clock: this.clock, random: seededRandom(seed + 1) })
    this.network.setDefaultPath({ delayMs: 0.3 })
    this.rows = new Map(tasks.map(task => [task, { token: 0, writtenAt: 0 }]))
    for (const task of tasks) this.#running.set(task, new Set())
  }

  /** Starts a process at a previously unused address. */
  async start(name: string): Promise<void> {
    const number = ++this.#processes
    const address = `10.0.${Math.floor(number / 200)}.${(number % 200) + 1}`
    const host = this.network.host(`${name}-${number}`, address)
    const clock = new JumpyClock(this.clock)
    const freezer = new Freezer(clock, host)
    const quorum = this.#quorum
    const dnsMs = quorum !== undefined && this.random() < 0.4 ? this.random() * 4000 : 0
    const resolved =
      dnsMs > 0 ? new Promise<void>(resolve => void this.clock.after(dnsMs, resolve)) : undefined
    const joining = join({
      name,
      quorum,
      clock: freezer.clock,
      network: freezer.network,
      bind: { address, port: 7947 },
      peers: ['workers'],
      resolve: async () => {
        if (resolved) await resolved
        return [...this.workers].flatMap(worker => worker.host.addresses)
      },
      random: seededRandom(number),
      log: silentLogger,
    })
    const group = await this.run(joining)
    const worker: Worker = { name, host, freezer, clock, group, received: new Map() }
    group.on('message', message => this.#receive(worker, message as { process: string; number: number }))
    this.workers.add(worker)
    for (const [i, task] of [...this.rows.keys()].entries())
      group.lead(task, term => this.#work(worker, task, term), {
        sticky: quorum !== undefined && i % 2 === 0,
      })
    if (resolved) await this.run(resolved)
  }

  /** Whether some running member exchanges packets with a quorum of running members. */
  get hasQuorum(): boolean {
    const hosts = [...this.workers].filter(({ freezer }) => !freezer.isFrozen).map(({ host }) => host.name)
    const areConnected = (a: string, b: string): boolean =>
      a === b || !(this.network.pathOf(a, b).cut || this.network.pathOf(b, a).cut)
    return hosts.some(a => hosts.filter(b => areConnected(a, b)).length >= (this.#quorum ?? 1))
  }

  kill(worker: Worker): void {
    this.network.remove(worker.host.name)
    this.#forget(worker)
  }

  async leave(worker: Worker): Promise<void> {
    const left = worker.group.leave()
    await this.run(left)
    this.kill(worker)
  }

  /** The processes that run a task now. */
  running(task: string): readonly Worker[] {
    return [...(this.#running.get(task) ?? [])].filter(worker => this.workers.has(worker))
  }

  /** Sends the next sequence number to a member. An acknowledged message must have been received, in order. */
  send(from: Worker, to: Worker): void {
    const number = ++this.#messages
    const process = from.host.name
    void from.group.send(to.name, { process, number }).then(arrived => {
      const isHere = [...this.#all].some(
        worker => worker.name === to.name && worker.received.get(process)?.includes(number),
      )
      if (arrived && !isHere)
        this.violations.push(
          `message ${number} from ${process} to ${to.name} was acknowledged but not received`,
        )
    })
  }

  async run<T>(promise: Promise<T>): Promise<T> {
    let isSettled = false
    const settle = (): void => {
      isSettled = true
    }
    promise.then(settle, settle)
    while (!isSettled) await this.clock.advanceAsync(10)
    return promise
  }

  /** Every process that has received a message, including stopped processes. */
  readonly #all = new Set<Worker>()

  #forget(worker: Worker): void {
    this.workers.delete(worker)
    worker.freezer.freeze()
    for (const workers of this.#running.values()) workers.delete(worker)
  }

  #receive(worker: Worker, { process, number }: { process: string; number: number }): void {
    this.#all.add(worker)
    const numbers = worker.received.get(process) ?? []
    if ((numbers.at(-1) ?? 0) >= number)
      this.violations.push(`${worker.host.name} received ${number} from ${process} out of order`)
    worker.received.set(process, [...numbers, number])
  }

  async #work(worker: Worker, task: string, { signal, token }: Term): Promise<void> {
    const term = `${worker.host.name} ${this.clock.now()}`
    const key = `${task} ${token}`
    if (this.terms.has(key))
      this.violations.push(`${key} was used by both ${this.terms.get(key)} and ${term}`)
    this.terms.set(key, term)
    const last = this.#lastTerms.get(task)
    if (this.#quorum !== undefined && last && !last.signal.aborted && !last.worker.freezer.isFrozen)
      this.violations.push(`${term} began ${task} while ${last.worker.host.name} was its leader`)
    this.#lastTerms.set(task, { signal, token, worker })
    const row = this.rows.get(task) as Row
    const aborted = new Promise(resolve => signal.addEventListener('abort', resolve))
    const pause = (): Promise<void> =>
      new Promise(resolve => void worker.freezer.clock.after(writeMs, resolve))
    this.#running.get(task)?.add(worker)
    try {
      while (!signal.aborted) {
        if (token < row.token) throw new TokenRefused(row.token)
        row.token = token
        row.writtenAt = this.clock.now()
        await Promise.race([aborted, pause()])
      }
    } finally {
      this.#running.get(task)?.delete(worker)
    }
  }
}
