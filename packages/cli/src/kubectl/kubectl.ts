import { type ChildProcessByStdio, execFile, spawn } from 'node:child_process'
import type { Readable } from 'node:stream'
import { CarillonError } from '@carillon/runtime'
import { redactUrlsIn } from '@carillon/runtime/unstable'

/** Maximum output in bytes, enough for the status of a large cluster. */
const maxBuffer = 512 << 20

/** Runs kubectl, which takes care of authentication, with the flags that select the cluster. */
export class Kubectl {
  readonly #flags: readonly string[]

  constructor(flags: readonly string[]) {
    this.#flags = flags
  }

  /** Runs kubectl and returns its output. Throws `KUBECTL_FAILED` with its error message. */
  run(...args: readonly string[]): Promise<string> {
    return new Promise((resolve, reject) => {
      execFile('kubectl', [...this.#flags, ...args], { maxBuffer }, (error, stdout, stderr) => {
        if (error) reject(failed(stderr || error.message))
        else resolve(stdout)
      })
    })
  }

  /**
   * Runs a command in the default container of a Pod. Exit code 1 with output is a result, as that of `doctor`. Throws `KUBECTL_FAILED`
   * for any other failure.
   */
  exec(namespace: string, pod: string, command: readonly string[]): Promise<{ output: string; code: 0 | 1 }> {
    const words = [...this.#flags, 'exec', '--namespace', namespace, pod, '--', ...command]
    return new Promise((resolve, reject) => {
      execFile('kubectl', words, { maxBuffer }, (error, output, stderr) => {
        if (!error) resolve({ output, code: 0 })
        else if (error.code === 1 && output !== '') resolve({ output, code: 1 })
        else reject(failed(stderr || error.message))
      })
    })
  }

  /** Streams its output until it ends or the signal is aborted. Throws `KUBECTL_FAILED` with its error message. */
  async *stream(signal: AbortSignal, ...args: readonly string[]): AsyncGenerator<Uint8Array> {
    const child = spawn('kubectl', [...this.#flags, ...args], {
      stdio: ['ignore', 'pipe', 'pipe'],
      signal,
      // Shields kubectl from Ctrl-C, on which it would print an error. This process stops it instead.
      detached: true,
    })
    let err = ''
    child.stderr.on('data', chunk => {
      err += chunk
    })
    const ended = new Promise<CarillonError | undefined>(resolve => {
      child.once('error', error => resolve(signal.aborted ? undefined : failed(error.message)))
      child.once('close', code => resolve(code === 0 || signal.aborted ? undefined : failed(err)))
    })
    yield* child.stdout
    const error = await ended
    if (error) throw error
  }

  /**
   * Forwards a free local port to a port of a pod until the signal is aborted or this process ends, and
   * returns the local port. It also reaches servers on the pod's loopback. Throws `KUBECTL_FAILED`.
   */
  forward(namespace: string, pod: string, port: number, signal?: AbortSignal): Promise<number> {
    const words = ['port-forward', '--namespace', namespace, `pod/${pod}`, `:${port}`]
    const child: ChildProcessByStdio<null, Readable, Readable> = spawn(
      'kubectl',
      [...this.#flags, ...words],
      { stdio: ['ignore', 'pipe', 'pipe'], ...(signal && { signal }) },
    )
    const end = (): void => void child.kill()
    process.once('exit', end)
    child.once('close', () => process.off('exit', end))
    return new Promise((resolve, reject) => {
      let [out, err] = ['', '']
      child.stderr.on('data', chunk => {
        err += chunk
      })
      child.stdout.on('data', chunk => {
        out += chunk
        const found = /^Forwarding from \S+:(\d+) ->/m.exec(out)?.[1]
        if (found === undefined) return
        // kubectl must not keep this process alive.
        child.unref()
        for (const stream of [child.stdout, child.stderr] as unknown as { unref(): void }[]) stream.unref()
        resolve(Number(found))
      })
      child.on('error', error => reject(failed(error.message)))
      child.on('close', () => reject(failed(err || 'the port was not forwarded')))
    })
  }
}

function failed(text: string): CarillonError {
  const missing = /ENOENT/.test(text)
  return new CarillonError(
    'KUBECTL_FAILED',
    missing ? 'kubectl was not found in PATH' : `kubectl failed: ${redactUrlsIn(text.trim())}`,
  )
}
