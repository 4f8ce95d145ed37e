import { createInterface } from 'node:readline'
import { pathToFileURL } from 'node:url'
import type { BfdSessionOptions, BfdSettings, BfdStatus } from '@carillon/bgp/bfd'
import type { LabNet } from '@carillon/cli/unstable'
import { eventually } from '../../../../support/eventually.ts'
import type { BfdArguments, BfdCommand } from '../../../../support/peers/programs/bfd.ts'
import { Daemon } from '../../../../support/peers/routers/daemon.ts'
import type { RouterLab } from '../../../../support/peers/routers/router-lab.ts'
import { transpiled } from '../../../../support/peers/transpiled.ts'

/** An event printed by the BFD process. */
export interface BfdEvent {
  readonly event: 'up' | 'down' | 'failed'
  readonly name: string
  readonly cause?: string
  readonly reason?: string
  /** Wall-clock time in milliseconds. */
  readonly at: number
}

/** Wall-clock time, as in the events. */
export const now = (): number => performance.timeOrigin + performance.now()

/** Disconnects a host. Returns the time just before the disconnect. */
export async function disconnect(lab: RouterLab, host: string): Promise<number> {
  const at = now()
  await lab.disconnect(host)
  return at
}

interface PendingRequest {
  readonly resolve: (answer: unknown) => void
  readonly reject: (error: Error) => void
}

/** Where the protocol runs. `fragile` is a worker thread that `kill` can terminate. */
export type Where = 'main' | 'thread' | 'fragile'

/** Carillon's BFD as a child process (`programs/bfd.ts`) in a lab host. */
export class OurBfd implements AsyncDisposable {
  readonly events: BfdEvent[] = []
  readonly #daemon: Daemon
  readonly #pending: PendingRequest[] = []

  private constructor(daemon: Daemon) {
    this.#daemon = daemon
    const { stdin, stdout } = daemon.streams
    // Ignore EPIPE after the process has exited.
    stdin?.on('error', () => {})
    if (stdout) createInterface(stdout).on('line', line => this.#read(line))
  }

  /** Resolves once the process accepts commands. While the file `broken` exists, a `fragile` thread fails to start. */
  static async start(net: LabNet, host: string, where: Where = 'thread', broken = ''): Promise<OurBfd> {
    const history: BfdArguments = {
      where: where === 'main' ? 'main' : 'thread',
      ...(where === 'fragile' && { module: pathToFileURL(await transpiled('fragile-network')).href }),
    }
    const args = [await transpiled('bfd'), JSON.stringify(history)]
    const env = { ...process.env, CARILLON_BROKEN: broken }
    const daemon = new Daemon(net, host, process.execPath, args, { stdio: ['pipe', 'pipe', 'pipe'], env })
    const bfd = new OurBfd(daemon)
    await bfd.#request({ do: 'ping' })
    return bfd
  }

  #read(text: string): void {
    const line = JSON.parse(text) as Partial<BfdEvent> & {
      readonly answer?: unknown
      readonly error?: string
    }
    if (line.event !== undefined) this.events.push(line as BfdEvent)
    else if (line.error !== undefined) this.#pending.shift()?.reject(new Error(line.error))
    else this.#pending.shift()?.resolve(line.answer)
  }

  #request<T>(command: BfdCommand): Promise<T> {
    return new Promise((resolve, reject) => {
      this.#pending.push({ resolve: resolve as (answer: unknown) => void, reject })
      this.#daemon.streams.stdin?.write(`${JSON.stringify(command)}\n`)
    })
  }

  /** Opens a session. Its name defaults to the peer address. */
  open(options: BfdSessionOptions, name: string = options.peer): Promise<void> {
    return this.#request({ do: 'open', name, options })
  }

  change(name: string, profile: Partial<BfdSettings>): Promise<void> {
    return this.#request({ do: 'change', name, profile })
  }

  close(name: string): Promise<void> {
    return this.#request({ do: 'close', name })
  }

  status(name: string): Promise<BfdStatus> {
    return this.#request({ do: 'status', name })
  }

  /** Blocks the main thread for `ms`, `times` times. */
  block(ms: number, times = 1): Promise<void> {
    return this.#request({ do: 'hold', ms, times })
  }

  kill(): Promise<void> {
    return this.#request({ do: 'kill' })
  }

  /** The events of a session so far, such as `up` or `down silence`. */
  history(name: string): readonly string[] {
    return this.events
      .filter(entry => entry.name === name)
      .map(({ event, cause }) => (cause === undefined ? event : `${event} ${cause}`))
  }

  /** Waits until the status of a session has the wanted fields. */
  async waitForStatus(name: string, wanted: Partial<BfdStatus>): Promise<BfdStatus> {
    let status: BfdStatus | undefined
    const matches = (): boolean =>
      Object.entries(wanted).every(([key, value]) => status?.[key as keyof BfdStatus] === value)
    const poll = async (): Promise<BfdStatus | undefined> => {
      status = await this.status(name)
      return matches() ? status : undefined
    }
    return eventually(`session ${name} to match ${JSON.stringify(wanted)}`, poll).catch((error: Error) => {
      throw new Error(`${error.message}; last status: ${JSON.stringify(status)}`)
    })
  }

  /** Waits for the first event of a session after the time `after`. The name '' selects thread events. */
  next(name: string, after: number): Promise<BfdEvent> {
    const poll = (): BfdEvent | undefined =>
      this.events.find(entry => entry.name === name && entry.at > after)
    return eventually(`an event of ${name || 'the thread'}`, poll)
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#daemon.stop()
  }
}
