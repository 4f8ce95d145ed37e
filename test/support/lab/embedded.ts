import type { ChildProcess } from 'node:child_process'
import { once } from 'node:events'
import { fileURLToPath } from 'node:url'
import { eventually, type WaitOptions } from '../../support/eventually.ts'
import type { SpeakerLab } from './speaker-lab.ts'

const program = fileURLToPath(new URL('../programs/embedded.mjs', import.meta.url))

/** A running `programs/embedded.mjs`. */
export interface Embedded {
  readonly process: ChildProcess
  /** `ready`, or the error. */
  readonly outcome: string
  /** Closes the library. Resolves to the exit code, so it hangs if anything keeps the process alive. */
  close(): Promise<number | null>
}

/** @param prefix a command that runs the program, such as `setpriv` */
export async function embed(
  lab: Pick<SpeakerLab, 'net' | 'keyFile'>,
  name: string,
  mode: 'hold' | 'speak',
  address: string,
  options: object = {},
  prefix: readonly string[] = [],
): Promise<Embedded> {
  const [command = '', ...words] = [
    ...prefix,
    process.execPath,
    program,
    mode,
    address,
    JSON.stringify({ name, ...(mode === 'speak' && { keyFile: lab.keyFile }), ...options }),
  ]
  const child = lab.net.spawn(name, command, words, { stdio: ['pipe', 'pipe', 'ignore'] })
  const exit = once(child, 'exit')
  const [line] = await once(child.stdout as NodeJS.ReadableStream, 'data')
  return {
    process: child,
    outcome: String(line).trim(),
    async close() {
      child.stdin?.end()
      return (await exit)[0]
    },
  }
}

/** The name of the host that serves the client's request; empty if none does. */
export async function servedBy(lab: SpeakerLab, address: string): Promise<string> {
  const host = address.includes(':') ? `[${address}]` : address
  return (await lab.client('curl', '--silent', '--noproxy', '*', '--max-time', '1', `http://${host}:8080/`))
    .stdout
}

export const waitForServer = (
  lab: SpeakerLab,
  address: string,
  name: string,
  options?: WaitOptions,
): Promise<true> =>
  eventually(
    `${name} to serve ${address}`,
    async () => (await servedBy(lab, address)) === name || undefined,
    options,
  )
