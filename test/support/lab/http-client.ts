import type { ChildProcess } from 'node:child_process'
import { createInterface } from 'node:readline'
import { fileURLToPath } from 'node:url'
import type { LabNet } from '@carillon/cli/unstable'

const program = fileURLToPath(new URL('./http-client.mjs', import.meta.url))

/** An HTTP response. `code` is 0 if the request failed. */
export interface HttpResponse {
  readonly code: number
  readonly text: string
}

/** An HTTP client process inside a lab host (`http-client.mjs`). It stops with the lab. */
export class HttpClient {
  readonly #process: ChildProcess
  readonly #pending: ((response: HttpResponse) => void)[] = []

  constructor(net: LabNet, host: string) {
    this.#process = net.spawn(host, process.execPath, [program], { stdio: ['pipe', 'pipe', 'inherit'] })
    // Ignore EPIPE: the exit handler fails all pending requests.
    this.#process.stdin?.on('error', () => {})
    const { stdout } = this.#process
    if (stdout)
      createInterface(stdout).on('line', line => this.#pending.shift()?.(JSON.parse(line) as HttpResponse))
    this.#process.once('exit', () => {
      for (const answer of this.#pending.splice(0)) answer({ code: 0, text: '' })
    })
  }

  get(path: string): Promise<HttpResponse> {
    return new Promise(resolve => {
      this.#pending.push(resolve)
      this.#process.stdin?.write(`${path}\n`)
    })
  }
}
