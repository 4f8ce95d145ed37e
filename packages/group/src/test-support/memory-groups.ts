import { Gossip } from '@carillon/gossip'
import {
  FakeClock,
  type MemoryHost,
  MemoryNetwork,
  RecordingLogger,
  seededRandom,
} from '@carillon/runtime/testing'
import type { Group } from '../group.ts'
import { join } from '../join.ts'
import type { JoinOptions } from '../join-options.ts'
import { encodeTaskClaims, type TaskClaims } from '../task-claims/task-claims.ts'
import type { Task } from '../tasks/task.ts'

const decoder = new TextDecoder()

/** Group members on an in-memory network with a fake clock. `joinAll` names them n1, n2 and so on. */
export class MemoryGroups {
  readonly clock: FakeClock = new FakeClock()
  readonly network: MemoryNetwork
  readonly log: RecordingLogger = new RecordingLogger()
  readonly hosts: MemoryHost[] = []
  readonly #seed: number

  constructor(seed = 1) {
    this.#seed = seed
    this.network = new MemoryNetwork({ clock: this.clock, random: seededRandom(seed) })
    this.network.setDefaultPath({ delayMs: 0.3 })
  }

  /** Starts a member on the host of its name, with the first three hosts as seeds. */
  async join(name: string, options: JoinOptions = {}): Promise<Group> {
    return this.run(join({ ...this.#optionsOf(name), log: this.log, ...options }))
  }

  async joinAll(count: number, options: JoinOptions = {}): Promise<Group[]> {
    return this.run(
      Promise.all(
        Array.from({ length: count }, (_, i) =>
          join({ ...this.#optionsOf(`n${i + 1}`), log: this.log, ...options }),
        ),
      ),
    )
  }

  /** Joins with gossip alone, for tests that write frames by hand. `heard` collects the frames that it receives. */
  async joinRaw(name: string, claims: TaskClaims = new Map()): Promise<{ gossip: Gossip; heard: unknown[] }> {
    const { peers, ...options } = this.#optionsOf(name)
    const gossip = await Gossip.create({
      ...options,
      join: peers,
      label: 'group',
      meta: encodeTaskClaims(claims),
    })
    const heard: unknown[] = []
    gossip.on('user:message', payload => heard.push(JSON.parse(decoder.decode(payload))))
    await this.clock.advanceAsync(500)
    return { gossip, heard }
  }

  /** Advances the clock until a promise is settled. */
  async run<T>(promise: Promise<T>): Promise<T> {
    let isSettled = false
    const settle = (): void => {
      isSettled = true
    }
    promise.then(settle, settle)
    for (let i = 0; i < 6000 && !isSettled; i++) await this.clock.advanceAsync(10)
    if (!isSettled) throw new Error('the promise did not settle within a simulated minute')
    return promise
  }

  #optionsOf(name: string): {
    readonly name: string
    readonly peers: readonly string[]
    readonly network: MemoryHost
    readonly bind: { readonly address: string; readonly port: number }
    readonly clock: FakeClock
    readonly random: () => number
  } {
    const known = this.hosts.find(host => host.name === name && this.network.hostAt(host.addresses[0] ?? ''))
    const address = known?.addresses[0] ?? `10.0.0.${this.hosts.length + 1}`
    const host = known ?? this.network.host(name, address)
    this.hosts.push(host)
    return {
      name,
      peers: ['10.0.0.1', '10.0.0.2', '10.0.0.3'],
      network: host,
      bind: { address, port: 7947 },
      clock: this.clock,
      random: seededRandom(this.#seed * 1000 + this.hosts.length),
    }
  }
}

/** A task that runs until its signal is aborted. */
export const endless: Task = ({ signal }) => new Promise(resolve => signal.addEventListener('abort', resolve))
