import type { ChildProcess } from 'node:child_process'
import { once } from 'node:events'
import { fileURLToPath } from 'node:url'
import type { LabNet } from '@carillon/cli/unstable'

const program = fileURLToPath(new URL('../programs/readiness-server.mjs', import.meta.url))

/** Stands in for an API server on port 6443 of a lab host. It responds with a configurable status and the host's name. */
export class ReadinessServer {
  readonly #process: ChildProcess

  private constructor(process: ChildProcess) {
    this.#process = process
    // Ignore EPIPE after the process has exited.
    process.stdin?.on('error', () => {})
  }

  /** Resolves when the server listens. Its initial status is 500, and it stops with the lab. */
  static async start(net: LabNet, host: string): Promise<ReadinessServer> {
    const stdio: ('pipe' | 'ignore')[] = ['pipe', 'pipe', 'ignore']
    const server = new ReadinessServer(net.spawn(host, process.execPath, [program, host], { stdio }))
    await server.#done()
    return server
  }

  /** Sets the status of all further responses. With 0 the server does not respond. */
  async answer(status: number): Promise<void> {
    this.#process.stdin?.write(`${status}\n`)
    await this.#done()
  }

  end(): void {
    this.#process.kill()
  }

  async #done(): Promise<void> {
    if (this.#process.stdout) await once(this.#process.stdout, 'data')
  }
}
