import type { ChildProcess } from 'node:child_process'
import { execPath } from 'node:process'
import { createInterface } from 'node:readline'
import { fileURLToPath } from 'node:url'
import type { Endpoint } from './end.ts'
import type { Sender, SenderKind } from './sender.ts'

const program = fileURLToPath(new URL('./speaker.js', import.meta.url))

class CarillonSender implements Sender {
  readonly #end: Endpoint
  #process: ChildProcess | undefined
  #lines: AsyncIterator<string> | undefined

  constructor(end: Endpoint) {
    this.#end = end
  }

  async start(): Promise<void> {
    const { segment, node, peer, as, peerAs } = this.#end
    const peerJson = JSON.stringify({ peerAddress: peer, myAsn: as, peerAsn: peerAs })
    const child = segment.net.spawn(node.name, execPath, [program, peerJson], {
      stdio: ['pipe', 'pipe', 'inherit'],
    })
    this.#process = child
    if (child.stdout) this.#lines = createInterface(child.stdout)[Symbol.asyncIterator]()
    await this.#nextLine()
  }

  async #nextLine(): Promise<void> {
    const line = await this.#lines?.next()
    if (!line || line.done) throw new Error('the speaker has exited')
  }

  #send(line: string): Promise<number> {
    const from = performance.now()
    this.#process?.stdin?.write(`${line}\n`)
    return Promise.resolve(from)
  }

  /** The list is built before the clock starts, as BIRD's file is written before. */
  async announce(count: number): Promise<number> {
    await this.#send(`prepare ${count}`)
    await this.#nextLine()
    return this.#send('announce')
  }

  withdraw(): Promise<number> {
    return this.#send('withdraw')
  }

  change(announce: boolean): Promise<number> {
    return this.#send(announce ? 'add' : 'remove')
  }

  processes(): readonly number[] {
    return this.#process?.pid === undefined ? [] : [this.#process.pid]
  }

  close(): Promise<void> {
    return Promise.resolve()
  }
}

/** `BgpSpeaker` of `@carillon/bgp`, used as a library. */
export const ours: SenderKind = {
  name: 'carillon',
  command: execPath,
  make: end => new CarillonSender(end),
}
