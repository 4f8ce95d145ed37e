import { type ChildProcess, spawn } from 'node:child_process'
import { eventually } from '../../support/eventually.ts'
import { freePort } from '../../support/free-port.ts'
import { bin } from './speaker-lab.ts'

/** A speaker outside any lab namespace. It announces nothing, because all interfaces are excluded. */
export class LoneSpeaker implements AsyncDisposable {
  /** The URL of its dashboard. */
  readonly url: string
  readonly #process: ChildProcess

  private constructor(process: ChildProcess, url: string) {
    this.#process = process
    this.url = url
  }

  /** Starts `carillon` with these arguments, and waits until its configuration is valid. */
  static async start(...args: readonly string[]): Promise<LoneSpeaker> {
    const port = await freePort()
    const place = ['--http', `127.0.0.1:${port}`, '--exclude-interfaces', '.*']
    const child = spawn(process.execPath, [bin, ...args, ...place], { stdio: ['ignore', 'pipe', 'pipe'] })
    let log = ''
    for (const stream of [child.stdout, child.stderr])
      stream.on('data', (chunk: Buffer) => {
        log += chunk
      })
    const speaker = new LoneSpeaker(child, `http://127.0.0.1:${port}/`)
    // Without an interface the speaker is never ready, so check the response body instead of its status.
    const isConfigured = async (): Promise<true | undefined> => {
      const response = await fetch(`${speaker.url}readyz`).catch(() => undefined)
      const state = (await response?.json()) as { readonly configuration?: string } | undefined
      return state?.configuration === 'valid' || undefined
    }
    await eventually('the speaker to load its configuration', isConfigured).catch((error: Error) => {
      child.kill('SIGKILL')
      throw new Error(`${error.message}\n${log}`)
    })
    return speaker
  }

  async [Symbol.asyncDispose](): Promise<void> {
    const gone = new Promise(resolve => this.#process.once('exit', resolve))
    this.#process.kill('SIGKILL')
    await gone
  }
}

/** Flags that bind gossip to a free loopback port. */
export const loneGossip = async (): Promise<readonly string[]> => [
  '--gossip-bind',
  `127.0.0.1:${await freePort()}`,
]
