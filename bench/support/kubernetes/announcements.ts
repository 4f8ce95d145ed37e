import type { ChildProcess } from 'node:child_process'
import { createInterface } from 'node:readline'
import { exited, type Segment } from '../segment.ts'

/** Captures ARP announcements on the client's interface. */
export class Announcements implements AsyncDisposable {
  /** Wall-clock time of the first announcement of each IP, in milliseconds. */
  readonly first = new Map<string, number>()
  readonly #process: ChildProcess

  private constructor(process: ChildProcess) {
    this.#process = process
    if (!process.stdout) throw new TypeError('tcpdump needs standard output')
    createInterface(process.stdout).on('line', line => {
      const [, seconds, address = ''] = /^(\d+\.\d+) ARP, Reply (\S+) is-at/.exec(line) ?? []
      if (seconds !== undefined && !this.first.has(address)) this.first.set(address, Number(seconds) * 1000)
    })
  }

  /** Resolves once frames are being read. */
  static async listen(segment: Segment): Promise<Announcements> {
    // The buffer has slots of the snapshot length. With the default length, it holds only 256 frames of a burst.
    const buffer = ['-B', '16384', '-s', '128']
    const args = ['-l', '-n', '-tt', '--immediate-mode', ...buffer, '-i', 'eth0', 'arp[6:2] = 2']
    const process = segment.net.spawn('client', 'tcpdump', args, { stdio: ['ignore', 'pipe', 'pipe'] })
    const capture = new Announcements(process)
    await new Promise<void>((resolve, reject) => {
      process.stderr?.on('data', (text: Buffer) => {
        if (text.includes('listening on')) resolve()
      })
      process.once('exit', code => reject(new Error(`tcpdump exited with ${code}`)))
    })
    return capture
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#process.kill('SIGKILL')
    await exited(this.#process)
  }
}
