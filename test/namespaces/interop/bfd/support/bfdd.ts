import { chown, mkdir, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { execute, type LabNet, vty } from '@carillon/cli/unstable'
import { eventually } from '../../../../support/eventually.ts'
import { Daemon } from '../../../../support/peers/routers/daemon.ts'

const programs = '/usr/lib/frr'

/** A BFD session as FRR shows it; intervals in milliseconds. */
export interface FrrBfd {
  readonly peer: string
  readonly status: 'up' | 'init' | 'down' | 'shutdown'
  readonly diagnostic: string
  readonly 'remote-diagnostic': string
  readonly 'transmit-interval': number
  readonly 'remote-transmit-interval': number
  readonly 'remote-receive-interval': number
  readonly 'remote-detect-multiplier': number
}

/** FRR's counters for one session. */
export interface FrrCounters {
  readonly peer: string
  readonly 'echo-packet-input': number
  readonly 'echo-packet-output': number
  readonly 'session-down': number
}

/** FRR's bfdd in a lab host, with the zebra daemon that provides its interface list. */
export class Bfdd implements AsyncDisposable {
  readonly #folder: string
  readonly #daemons: readonly Daemon[]

  private constructor(folder: string, daemons: readonly Daemon[]) {
    this.#folder = folder
    this.#daemons = daemons
  }

  /** Starts the daemons with `config` as bfdd.conf. Resolves when they accept commands. */
  static async start(net: LabNet, host: string, folder: string, config: string): Promise<Bfdd> {
    await mkdir(folder, { recursive: true })
    // The daemons drop root privileges.
    const { stdout: user } = await execute('id', ['-u', 'frr'])
    const { stdout: group } = await execute('id', ['-g', 'frr'])
    await chown(folder, Number(user), Number(group))
    await writeFile(join(folder, 'bfdd.conf'), config)
    await writeFile(join(folder, 'zebra.conf'), '')
    const run = (name: string, ...more: readonly string[]): Daemon =>
      new Daemon(net, host, join(programs, name), [
        ...['-u', 'frr', '-g', 'frr', '-P', '0', '--log', 'stdout', '--vty_socket', folder],
        ...['-z', join(folder, 'zserv.api'), '-i', join(folder, `${name}.pid`)],
        ...['-f', join(folder, `${name}.conf`), ...more],
      ])
    const daemons = [run('zebra')]
    const bfdd = new Bfdd(folder, daemons)
    await eventually('zebra to respond', () => bfdd.#responds('zebra'))
    daemons.push(run('bfdd', '--bfdctl', join(folder, 'bfdctl.sock')))
    await eventually('bfdd to respond', () => bfdd.#responds('bfdd'))
    return bfdd
  }

  #responds(daemon: string): Promise<true | undefined> {
    return vty(join(this.#folder, `${daemon}.vty`), 'show version').then(
      () => true,
      () => undefined,
    )
  }

  /** Runs configuration commands inside the `bfd` block. */
  async configure(...commands: readonly string[]): Promise<void> {
    await vty(join(this.#folder, 'bfdd.vty'), 'configure terminal', 'bfd', ...commands)
  }

  async session(peer: string): Promise<FrrBfd | undefined> {
    const all = await this.#show<FrrBfd>('show bfd peers json')
    return all.find(entry => entry.peer === peer)
  }

  async counters(peer: string): Promise<FrrCounters | undefined> {
    const all = await this.#show<FrrCounters>('show bfd peers counters json')
    return all.find(entry => entry.peer === peer)
  }

  async #show<T>(command: string): Promise<readonly T[]> {
    return JSON.parse(await vty(join(this.#folder, 'bfdd.vty'), command)) as readonly T[]
  }

  /** Waits until FRR's session with `peer` has the wanted fields. */
  async waitForStatus(peer: string, wanted: Partial<FrrBfd>): Promise<FrrBfd> {
    let session: FrrBfd | undefined
    const poll = async (): Promise<FrrBfd | undefined> => {
      session = await this.session(peer)
      const matches = Object.entries(wanted).every(([key, value]) => session?.[key as keyof FrrBfd] === value)
      return matches ? session : undefined
    }
    return eventually(`FRR's session with ${peer} to match ${JSON.stringify(wanted)}`, poll).catch(
      (error: Error) => {
        throw new Error(`${error.message}; last status: ${JSON.stringify(session)}`)
      },
    )
  }

  /** Kills the daemons, so that they send no AdminDown. */
  async kill(): Promise<void> {
    for (const daemon of this.#daemons) await daemon.kill()
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.kill()
  }
}
