import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { fileURLToPath } from 'node:url'
import { afterEach, expect, onTestFinished, test } from 'vitest'
import { eventually } from '../../support/eventually.ts'
import { writeKeyFile } from '../../support/lab/gossip-key.ts'
import { cable, Namespace, ready } from '../../support/lab/namespace.ts'
import { describeLab } from '../../support/lab/needs.ts'

const here = (path: string): string => fileURLToPath(new URL(path, import.meta.url))

describeLab('network worker thread', ['arping'], () => {
  let host: Namespace
  let client: Namespace
  let peer: ChildProcess
  let program: ChildProcess
  /** The membership events of the peer, as `name event`. */
  let seen: string[]
  /** The output lines of the program. */
  let output: string[]

  const start = (
    namespace: Namespace,
    words: readonly string[],
    line: (text: string) => void,
  ): ChildProcess =>
    namespace.inside(() => {
      const child = spawn(process.execPath, words, { stdio: ['ignore', 'pipe', 'inherit'], timeout: 30_000 })
      createInterface(child.stdout).on('line', line)
      return child
    })

  /** Waits for the output line with this index. */
  const line = (index: number): Promise<string> => eventually(`line ${index}`, () => output[index])

  /** Sends ARP requests until the first reply, for at most two seconds. */
  const arping = (address: string): string =>
    client.run('arping', '-I', 'eth0', '-f', '-w', '2', address).replaceAll(/\s+/g, ' ')

  const setUp = async (...more: readonly string[]): Promise<void> => {
    host = new Namespace('busy')
    client = new Namespace('client')
    cable(host, client, { a: ['10.9.0.1/24'], b: ['10.9.0.2/24'] })
    await ready(host)
    seen = []
    output = []
    const folder = mkdtempSync(join(tmpdir(), 'carillon-busy-'))
    onTestFinished(() => rmSync(folder, { recursive: true }))
    const keyFile = writeKeyFile(folder)
    const bin = here('../../../packages/cli/bin/carillon.js')
    peer = start(
      client,
      [bin, 'gossip', '--name', 'peer', '--bind', '10.9.0.2', '--gossip-key-file', keyFile],
      line => {
        const { event, name } = JSON.parse(line) as { readonly event?: string; readonly name?: string }
        if (event !== undefined) seen.push(`${name} ${event}`)
      },
    )
    const addresses = ['10.9.0.1', '10.9.0.2', '10.9.0.100', '10.9.0.101']
    program = start(host, [here('../../support/programs/busy.mjs'), ...addresses, keyFile, ...more], line =>
      output.push(line),
    )
    await line(0)
  }

  afterEach(() => {
    for (const child of [peer, program]) child.kill('SIGKILL')
    host.remove()
    client.remove()
  })

  test('answers ARP and gossip probes while the main thread is blocked for seconds', async () => {
    await setUp()
    expect(arping('10.9.0.100')).toContain('Received 1 response')
    await once(program, 'close')
    expect(output).toEqual(['ready', '[]'])
    await expect.poll(() => seen).toEqual(['peer join', 'busy join', 'busy leave'])
  })

  test('takes over the VIP of a failed owner while the main thread is blocked', async () => {
    await setUp()
    peer.kill('SIGKILL')
    expect(arping('10.9.0.101')).toContain('Received 1 response')
    expect(output).toEqual(['ready'])
    await once(program, 'close')
    expect(output[1]).toContain('member:dead')
  })
  test('restarts a crashed worker with the same members and announcements', async () => {
    await setUp('crash')
    expect(await line(1)).toBe('[["busy","peer"],"announced"]')
    expect(arping('10.9.0.100')).toContain('Received 1 response')
    await once(program, 'close')
    await expect.poll(() => seen.at(-1)).toBe('busy leave')
  })
})
