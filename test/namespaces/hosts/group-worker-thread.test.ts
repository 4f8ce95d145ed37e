import { type ChildProcess, spawn } from 'node:child_process'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { fileURLToPath } from 'node:url'
import { afterEach, beforeEach, expect, test } from 'vitest'
import { eventually } from '../../support/eventually.ts'
import { writeKeyFile } from '../../support/lab/gossip-key.ts'
import { cable, Namespace, ready } from '../../support/lab/namespace.ts'
import { describeLab } from '../../support/lab/needs.ts'

const program = fileURLToPath(new URL('../../support/programs/stalling-member.mjs', import.meta.url))

describeLab('a group member with a network worker', [], () => {
  const children: ChildProcess[] = []
  let host: Namespace
  let router: Namespace
  let folder: string
  let keyFile: string

  beforeEach(async () => {
    folder = mkdtempSync(join(tmpdir(), 'carillon-stall-'))
    keyFile = writeKeyFile(folder)
    host = new Namespace('host')
    router = new Namespace('router')
    cable(host, router, { a: ['10.0.0.1/24'], b: ['10.0.0.254/24'] })
    await ready(host)
  })
  afterEach(() => {
    for (const child of children.splice(0)) child.kill('SIGKILL')
    host.remove()
    router.remove()
    rmSync(folder, { recursive: true })
  })

  function member(name: string, ...args: readonly string[]) {
    const child = host.inside(() =>
      spawn(process.execPath, [program, name, keyFile, ...args], { stdio: ['pipe', 'pipe', 'inherit'] }),
    )
    children.push(child)
    const lines: string[] = []
    createInterface(child.stdout).on('line', line => lines.push(line))
    const prints = (line: string): Promise<unknown> =>
      eventually(`${name} prints "${line}"`, () => lines.includes(line) || undefined)
    return { lines, prints, block: (until: string | number) => child.stdin.write(`${until}\n`) }
  }

  test('loses its task while its main thread hangs, and rejoins afterwards', async () => {
    const both = 'a@10.0.0.1:8000 b@10.0.0.1:8001'
    const a = member('a', '8000')
    await a.prints('leads')
    const b = member('b', '8001', '10.0.0.1:8000')
    await Promise.all([a.prints(both), b.prints('ready')])
    a.block(300)
    await a.prints('resumed')
    expect([a.lines.includes('aborted'), b.lines]).toEqual([false, ['ready']])

    const release = join(folder, 'release')
    a.lines.length = 0
    a.block(release)
    await b.prints('leads')
    expect(b.lines).toEqual(['ready', 'b@10.0.0.1:8001', 'leads'])
    writeFileSync(release, '')
    await Promise.all([a.prints('aborted'), a.prints('error'), b.prints(both)])
  })

  test('lists itself at its new IP address after a DHCP change', async () => {
    const a = member('a', '8000')
    await a.prints('ready')
    host.ip('address', 'delete', '10.0.0.1/24', 'dev', 'eth0')
    host.ip('address', 'add', '10.0.0.77/24', 'dev', 'eth0')
    await a.prints('a@10.0.0.77:8000')
  })
})
