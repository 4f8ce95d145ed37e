import { type ChildProcess, spawn } from 'node:child_process'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { KubeApiServer } from '@carillon/test-apiserver'
import { afterAll, afterEach, beforeAll, expect, it } from 'vitest'
import { eventually } from '../../support/eventually.ts'
import { freePort } from '../../support/free-port.ts'
import { asYaml } from './carillon.ts'
import { pool, service } from './manifests.ts'

const bin = fileURLToPath(new URL('../../../packages/cli/bin/carillon.js', import.meta.url))
const folder = mkdtempSync(join(tmpdir(), 'carillon-signals-'))
const kubeconfig = join(folder, 'kubeconfig')
const manifests = join(folder, 'manifests.yaml')
const harmless = ['SIGHUP', 'SIGUSR1', 'SIGUSR2'] as const
const children: ChildProcess[] = []
let server: KubeApiServer

/** A process and its output. */
class Program {
  readonly child: ChildProcess
  output = ''

  constructor(args: readonly string[], command: string = process.execPath) {
    this.child = spawn(command, args)
    children.push(this.child)
    for (const stream of [this.child.stdout, this.child.stderr])
      stream?.on('data', chunk => {
        this.output += chunk
      })
  }

  async printed(text: string): Promise<void> {
    await eventually(
      text,
      () => this.output,
      output => output.includes(text),
      { withinMs: 60_000 },
    )
  }

  /** The exit code, or the signal that has killed the process. */
  exited(): Promise<number | string> {
    return eventually('the exit', () => this.child.exitCode ?? this.child.signalCode ?? undefined)
  }
}

const endpoint = async (): Promise<string> => `127.0.0.1:${await freePort()}`
const inCluster = ['--kubeconfig', kubeconfig, '--namespace', 'default']

/** The flags of each daemon that serves HTTP. */
const daemons: Readonly<Record<string, () => Promise<readonly string[]>>> = {
  run: async () => ['--manifests', manifests, '--accept', 'none', '--gossip-bind', await endpoint()],
  speaker: async () => [...inCluster, '--node-name', 'node-a'],
  controller: async () => [...inCluster, '--webhook-mode', 'disabled'],
  servicelb: async () => inCluster,
}

async function startDaemon(name: string, http: string): Promise<Program> {
  const daemon = new Program([bin, name, '--http', http, ...((await daemons[name]?.()) ?? [])])
  await eventually(`${name} to listen`, () => fetch(`http://${http}/healthz`).catch(() => undefined), {
    withinMs: 60_000,
  })
  return daemon
}

async function expectToIgnoreSignals(daemon: Program): Promise<void> {
  for (const signal of harmless) {
    daemon.child.kill(signal)
    await daemon.printed(`ignoring ${signal}`)
  }
  daemon.child.kill('SIGTERM')
  expect(await daemon.exited()).toBe(0)
  expect(daemon.output).not.toMatch(/debugger|inspector/i)
}

beforeAll(async () => {
  server = await KubeApiServer.start()
  writeFileSync(kubeconfig, server.kubeconfig())
  writeFileSync(manifests, asYaml([pool('a', ['192.0.2.0/30']), service('web')]))
})

afterEach(() => {
  for (const child of children.splice(0)) child.kill('SIGKILL')
})

afterAll(async () => {
  await server[Symbol.asyncDispose]()
  rmSync(folder, { recursive: true })
})

it.each(Object.keys(daemons))('%s logs and ignores SIGHUP, SIGUSR1 and SIGUSR2', async name => {
  await expectToIgnoreSignals(await startDaemon(name, await endpoint()))
})

it('gossip logs and ignores SIGHUP, SIGUSR1 and SIGUSR2', async () => {
  const member = new Program([bin, 'gossip', '--bind', await endpoint()])
  await member.printed('"join"')
  await expectToIgnoreSignals(member)
})

it('events --follow ignores SIGUSR1 and SIGUSR2, and exits cleanly on SIGHUP', async () => {
  const http = await endpoint()
  await startDaemon('run', http)
  const follower = new Program([bin, 'events', '--follow', '--json', '--http', http])
  await follower.printed('"type"')
  for (const signal of ['SIGUSR1', 'SIGUSR2', 'SIGHUP'] as const) follower.child.kill(signal)
  expect(await follower.exited()).toBe(0)
  expect(follower.output).not.toMatch(/debugger|inspector/i)
})

/** Runs a command in a terminal, closes the terminal after the first event, and prints the exit code. */
const hangUp = `
import os, pty, signal, sys
pid, terminal = pty.fork()
if pid == 0: os.execv(sys.argv[2], sys.argv[2:])
output = b''
while b'"at"' not in output: output += os.read(terminal, 4096)
os.close(terminal)
if sys.argv[1] == 'daemon': os.kill(pid, signal.SIGTERM)
print('exit code', os.waitstatus_to_exitcode(os.waitpid(pid, 0)[1]))`

async function exitAfterHangUp(kind: 'daemon' | 'interactive', ...words: readonly string[]): Promise<string> {
  const terminal = new Program(['-c', hangUp, kind, process.execPath, bin, ...words], 'python3')
  await terminal.printed('\n')
  return terminal.output
}

it('events --follow exits with 0 when its terminal closes', async () => {
  const http = await endpoint()
  await startDaemon('run', http)
  expect(await exitAfterHangUp('interactive', 'events', '--follow', '--json', '--http', http)).toBe(
    'exit code 0\n',
  )
})

it('gossip leaves and exits with 0 on SIGTERM after its terminal has closed', async () => {
  expect(await exitAfterHangUp('daemon', 'gossip', '--bind', await endpoint())).toBe('exit code 0\n')
})

it('SIGHUP ends a command that waits for input', async () => {
  const script = `process.stdin.once('newListener', () => process.kill(process.pid, 'SIGHUP'))`
  const command = new Program(['--import', `data:text/javascript,${script}`, bin, 'validate', '-'])
  expect(await command.exited()).toBe('SIGTERM')
})

it('signals do not interrupt a shutdown', async () => {
  // Sends the signals as soon as SIGTERM arrives. The timer delays the exit until they have been delivered.
  const script = `process.once('SIGTERM', () => {
    for (const signal of ${JSON.stringify(harmless)}) process.kill(process.pid, signal)
    setTimeout(() => {}, 500)
  })`
  const flags = [
    '--manifests',
    manifests,
    '--accept',
    'none',
    '--http',
    'off',
    '--gossip-bind',
    await endpoint(),
  ]
  const daemon = new Program([
    '--import',
    `data:text/javascript,${encodeURIComponent(script)}`,
    bin,
    'run',
    ...flags,
  ])
  await daemon.printed('speaker running')
  daemon.child.kill('SIGTERM')
  expect(await daemon.exited()).toBe(0)
  for (const signal of harmless) await daemon.printed(`ignoring ${signal}`)
})

it.each([
  ['closes an inspector that SIGUSR1 opened before the program started', '--inspect-port=0', 'closed'],
  ['keeps an inspector that --inspect requested', '--inspect=0', 'open'],
])('%s', async (_, flag, state) => {
  const script = `import { url } from 'node:inspector'
    process.kill(process.pid, 'SIGUSR1')
    while (url() === undefined) await new Promise(resolve => setTimeout(resolve, 10))
    process.on('exit', () => console.log('the port is', url() === undefined ? 'closed' : 'open'))`
  const command = new Program([
    flag,
    '--import',
    `data:text/javascript,${encodeURIComponent(script)}`,
    bin,
    '--version',
  ])
  await command.printed(`the port is ${state}`)
})

it('the library installs no signal handlers', async () => {
  const library = new URL('../../../packages/library/dist/index.js', import.meta.url)
  const script = `const { join } = await import('${library}')
    const group = await join({ name: 'a', bind: { address: '127.0.0.1', port: 0 } })
    console.log('handlers:', JSON.stringify(process.eventNames().filter(name => /^SIG/.test(String(name)))))
    await group.leave()`
  const path = join(folder, 'program.mjs')
  writeFileSync(path, script)
  await new Program([path]).printed('handlers: []')
})
