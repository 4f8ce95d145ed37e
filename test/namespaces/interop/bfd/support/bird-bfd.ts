import { mkdir, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { birdControl, type LabNet } from '@carillon/cli/unstable'
import { eventually } from '../../../../support/eventually.ts'
import { Daemon } from '../../../../support/peers/routers/daemon.ts'

/** A BFD session as BIRD shows it; in milliseconds. */
export interface BirdSession {
  readonly peer: string
  readonly state: 'Up' | 'Init' | 'Down' | 'AdminDown'
  readonly transmitMs: number
  readonly detectMs: number
}

const row = /^([\da-f.:]+)\s+\S+\s+(Up|Init|Down|AdminDown)\s+\S+\s+([\d.]+)\s+([\d.]+)/gm

/** BIRD in a lab host, running only the BFD protocol. */
export class BirdBfd implements AsyncDisposable {
  readonly #folder: string
  readonly #daemon: Daemon

  private constructor(folder: string, daemon: Daemon) {
    this.#folder = folder
    this.#daemon = daemon
  }

  /** Starts BIRD with `lines` in its `protocol bfd` block. Resolves when it accepts commands. */
  static async start(net: LabNet, host: string, folder: string, lines: readonly string[]): Promise<BirdBfd> {
    await mkdir(folder, { recursive: true })
    await writeFile(join(folder, 'bird.conf'), configuration(lines))
    const daemon = new Daemon(net, host, 'bird', [
      ...['-f', '-c', join(folder, 'bird.conf'), '-s', join(folder, 'ctl'), '-P', join(folder, 'pid')],
    ])
    const bird = new BirdBfd(folder, daemon)
    const responds = (): Promise<true | undefined> =>
      bird.#command('show status').then(
        () => true,
        () => undefined,
      )
    await eventually('BIRD to respond', responds).catch((error: Error) => {
      throw new Error(`${error.message}\n${daemon.log}`)
    })
    return bird
  }

  #command(command: string): Promise<string> {
    return birdControl(join(this.#folder, 'ctl'), command)
  }

  /** Replaces the `protocol bfd` block and reloads the configuration. */
  async configure(lines: readonly string[]): Promise<void> {
    await writeFile(join(this.#folder, 'bird.conf'), configuration(lines))
    await this.#command('configure')
  }

  async sessions(): Promise<readonly BirdSession[]> {
    const text = await this.#command('show bfd sessions')
    return [...text.matchAll(row)].map(([, peer = '', state, interval, timeout]) => ({
      peer,
      state: state as BirdSession['state'],
      transmitMs: Math.round(Number(interval) * 1000),
      detectMs: Math.round(Number(timeout) * 1000),
    }))
  }

  /** Waits until BIRD's session with `peer` has the wanted fields. */
  async waitForStatus(peer: string, wanted: Partial<BirdSession>): Promise<BirdSession> {
    let session: BirdSession | undefined
    const poll = async (): Promise<BirdSession | undefined> => {
      session = (await this.sessions()).find(entry => entry.peer === peer)
      const matches = Object.entries(wanted).every(
        ([key, value]) => session?.[key as keyof BirdSession] === value,
      )
      return matches ? session : undefined
    }
    return eventually(`BIRD's session with ${peer} to match ${JSON.stringify(wanted)}`, poll).catch(
      (error: Error) => {
        throw new Error(`${error.message}; last status: ${JSON.stringify(session)}`)
      },
    )
  }

  /** Kills the daemon, so that it sends no AdminDown. */
  async kill(): Promise<void> {
    await this.#daemon.kill()
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.kill()
  }
}

const configuration = (lines: readonly string[]): string =>
  `router id 10.80.0.2;\nprotocol device { }\nprotocol bfd {\n  ${lines.join('\n  ')}\n}\n`
