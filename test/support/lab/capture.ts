import type { ChildProcess } from 'node:child_process'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { execute, type LabNet } from '@carillon/cli/unstable'

/** A frame as decoded by tshark: the first value of each requested field, or '' if the frame lacks it. */
export type Decoded<Field extends string> = Readonly<Record<Field, string>>

/** A packet capture on eth0 of a lab host, decoded with tshark. */
export class Capture implements AsyncDisposable {
  readonly #folder: string
  readonly #file: string
  readonly #process: ChildProcess
  readonly #ended: Promise<void>

  private constructor(folder: string, process: ChildProcess) {
    this.#folder = folder
    this.#file = join(folder, 'frames.pcap')
    this.#process = process
    this.#ended = new Promise(resolve => process.once('exit', () => resolve()))
  }

  /** Resolves once frames are being recorded. `filter` is tcpdump's. */
  static async start(net: LabNet, host: string, filter: string): Promise<Capture> {
    const folder = await mkdtemp(join(tmpdir(), 'carillon-capture-'))
    const args = [
      '-i',
      'eth0',
      '-Z',
      'root',
      '--immediate-mode',
      // Short frames and a large buffer: bursts of hundreds of frames are recorded whole.
      '-s',
      '512',
      '-B',
      '16384',
      '-U',
      '-w',
      join(folder, 'frames.pcap'),
      filter,
    ]
    const process = net.spawn(host, 'tcpdump', args, { stdio: ['ignore', 'ignore', 'pipe'] })
    const capture = new Capture(folder, process)
    await new Promise<void>((resolve, reject) => {
      let output = ''
      process.stderr?.on('data', (chunk: Buffer) => {
        output += chunk.toString()
        if (output.includes('listening on')) resolve()
      })
      process.once('exit', () => reject(new Error(`tcpdump ended: ${output}`)))
    })
    return capture
  }

  /** The frames recorded so far that a display filter selects, in order. */
  async frames<Field extends string>(
    display: string,
    fields: readonly Field[],
  ): Promise<readonly Decoded<Field>[]> {
    const args = fields.flatMap(field => ['-e', field])
    const checks = ['-o', 'arp.detect_duplicate_ips:FALSE']
    const form = ['-T', 'fields', '-E', 'separator=|', '-E', 'occurrence=f']
    const { code, stdout, stderr } = await execute('tshark', [
      '-r',
      this.#file,
      ...checks,
      '-Y',
      display,
      ...form,
      ...args,
    ])
    if (code !== 0) throw new Error(`tshark: ${stderr}`)
    const rows = stdout.split('\n').filter(line => line !== '')
    return rows.map(row => {
      const values = row.split('|')
      return Object.fromEntries(fields.map((field, i) => [field, values[i] ?? ''])) as Decoded<Field>
    })
  }

  /** Stops the capture. `frames` still works afterwards. */
  async stop(): Promise<void> {
    if (this.#process.exitCode === null) this.#process.kill('SIGINT')
    await this.#ended
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.stop()
    await rm(this.#folder, { recursive: true, force: true })
  }
}
