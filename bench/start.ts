import { type ChildProcess, execFileSync, spawn } from 'node:child_process'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { execPath, getuid, pid } from 'node:process'
import { createInterface } from 'node:readline'
import { setTimeout as pause } from 'node:timers/promises'
import { fileURLToPath } from 'node:url'
import { writeKeyFile } from '../test/support/lab/gossip-key.ts'
import type { BenchResult } from './support/result.ts'
import { summary } from './support/statistics.ts'

const client = `bench-start-client-${pid}`
const server = `bench-start-server-${pid}`
const bin = fileURLToPath(new URL('../../../packages/cli/bin/carillon.js', import.meta.url))
const runs = 10

const setUp = `
  ip netns add ${client}
  ip netns add ${server}
  ip netns exec ${server} sysctl -qw net.ipv6.conf.default.accept_dad=0
  ip -n ${server} link set lo up
  ip -n ${client} link add eth0 type veth peer name eth0 netns ${server}
  ip -n ${client} link set eth0 up
  ip -n ${server} link set eth0 up
  ip -n ${server} addr add 10.79.0.2/16 dev eth0
`

const address = (i: number): string => `10.79.1.${i + 1}`

const manifests = (count: number): string =>
  [
    `apiVersion: metallb.io/v1beta1
kind: IPAddressPool
metadata: { name: lan }
spec: { addresses: [10.79.1.0/24] }
---
apiVersion: metallb.io/v1beta1
kind: L2Advertisement
metadata: { name: all }
`,
    ...Array.from(
      { length: count },
      (_, i) => `---
apiVersion: v1
kind: Service
metadata:
  name: web-${i}
  annotations: { metallb.io/loadBalancerIPs: ${address(i)} }
spec: { type: LoadBalancer, ports: [{ port: 80 }] }
`,
    ),
  ].join('')

const inside = (host: string, command: string, ...args: readonly string[]): readonly [string, string[]] => [
  'ip',
  ['netns', 'exec', host, command, ...args],
]

const exited = (child: ChildProcess): Promise<void> =>
  new Promise(resolve => (child.exitCode === null ? child.once('exit', () => resolve()) : resolve()))

/** Captures Carillon's ARP announcements on the client's interface. */
class AnnouncementCapture {
  readonly #process: ChildProcess
  #next: ((at: number) => void) | undefined

  constructor() {
    const args = ['-l', '-n', '-tt', '--immediate-mode', '-i', 'eth0', 'arp']
    this.#process = spawn(...inside(client, 'tcpdump', ...args), { stdio: ['ignore', 'pipe', 'pipe'] })
    if (!this.#process.stdout) return
    createInterface(this.#process.stdout).on('line', line => {
      if (!line.includes('10.79.1.')) return
      const at = Number(line.split(' ')[0]) * 1000
      this.#next?.(at)
    })
  }

  ready(): Promise<void> {
    return new Promise((resolve, reject) => {
      this.#process.stderr?.on('data', (text: Buffer) => {
        if (text.includes('listening on')) resolve()
      })
      this.#process.once('exit', code => reject(new Error(`tcpdump exited with ${code}`)))
    })
  }

  /** Resolves to the kernel timestamp of the next announcement, in milliseconds since the epoch. */
  announcement(): Promise<number> {
    return new Promise((resolve, reject) => {
      const late = setTimeout(() => reject(new Error('no announcement within 20 s')), 20_000)
      this.#next = at => {
        clearTimeout(late)
        this.#next = undefined
        resolve(at)
      }
    })
  }

  async close(): Promise<void> {
    this.#process.kill('SIGKILL')
    await exited(this.#process)
  }
}

function start(folder: string, keyFile: string): ChildProcess {
  const args = [
    bin,
    'run',
    '--node',
    'node-a',
    '--manifests',
    folder,
    '--gossip-key-file',
    keyFile,
    '--log-level',
    'warn',
  ]
  // `ip netns exec` execs the command, so the child's PID is the speaker's.
  return spawn(...inside(server, execPath, ...args), { stdio: ['ignore', 'ignore', 'inherit'] })
}

/** Returns the proportional set size (PSS), which divides shared pages among the processes that map them. */
function megabytes(child: ChildProcess): number {
  const shares = readFileSync(`/proc/${child.pid}/smaps_rollup`, 'utf8')
  return (Number(/^Pss:\s+(\d+)/m.exec(shares)?.[1]) * 1024) / 1e6
}

/** Measures the idle memory of `carillon run`, the time from its start to the first announcement, and its time to stop. */
export async function run(): Promise<BenchResult[]> {
  if (getuid?.() !== 0) throw new Error('this benchmark creates network namespaces: run it as root')
  const folder = mkdtempSync(join(tmpdir(), 'carillon-bench-start-'))
  const keyFile = writeKeyFile(folder)
  const children: ChildProcess[] = []
  let wire: AnnouncementCapture | undefined
  try {
    execFileSync('sh', ['-ec', setUp])
    writeFileSync(join(folder, 'cluster.yaml'), manifests(100))
    wire = new AnnouncementCapture()
    await wire.ready()

    const times: number[] = []
    const stops: number[] = []
    for (let i = 0; i < runs; i++) {
      const first = wire.announcement()
      const began = performance.timeOrigin + performance.now()
      const child = start(folder, keyFile)
      children.push(child)
      times.push((await first) - began)
      const stopping = performance.now()
      child.kill('SIGTERM')
      await exited(child)
      stops.push(performance.now() - stopping)
    }

    const idle = start(folder, keyFile)
    children.push(idle)
    // Announcements stop after 4.4 s, and memory used during startup is released within a minute.
    await pause(60_000)
    const before = megabytes(idle)
    const script = "require('http').get('http://127.0.0.1:7472/api/v1/status', r => r.resume())"
    execFileSync(...inside(server, execPath, '-e', script))
    await pause(2000)
    const after = megabytes(idle)

    const bare = spawn(execPath, ['-e', 'setInterval(() => {}, 1e6)'], { stdio: 'ignore' })
    children.push(bare)
    await pause(1000)
    const peer = { name: 'bare Node', value: megabytes(bare) }
    return [
      { name: 'start to first announcement', ...summary(times), unit: 'ms', note: 'goal: at most 350' },
      { name: 'SIGTERM to exit', ...summary(stops), unit: 'ms', note: 'goal: at most 2,000' },
      { name: 'memory with 100 VIPs, idle', value: before, unit: 'MB', peer, note: 'goal: at most 60' },
      { name: 'memory after a status request', value: after, unit: 'MB', peer },
    ]
  } finally {
    for (const child of children) child.kill('SIGKILL')
    await wire?.close()
    for (const name of [client, server]) {
      try {
        execFileSync('ip', ['netns', 'del', name], { stdio: 'ignore' })
      } catch {
        // The namespace was never created.
      }
    }
    rmSync(folder, { recursive: true })
  }
}
