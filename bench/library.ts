import { execFile, spawn } from 'node:child_process'
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { execPath } from 'node:process'
import { setTimeout as pause } from 'node:timers/promises'
import { pathToFileURL } from 'node:url'
import { promisify } from 'node:util'
import { writeKeyFile } from '../test/support/lab/gossip-key.ts'
import type { BenchResult } from './support/result.ts'
import { summary } from './support/statistics.ts'

const runs = 9
/** The garbage of the start is collected within a minute. */
const idleMs = 60_000
const vip = '10.79.0.100'
/** Runs its arguments on a host of their own, with one link. */
const onHost = `ip link set lo up && ip link add eth0 type veth peer name port && ip address add 10.79.0.1/24 dev eth0 &&
  ip link set port up && ip link set eth0 up && exec "$@"`

const node = async (cwd: string, ...args: readonly string[]): Promise<string> =>
  (await promisify(execFile)(execPath, args, { cwd })).stdout

/** Builds the package `carillon` in a checkout, and returns the URL of its main entry point. */
async function packaged(checkout: string): Promise<string> {
  await node(checkout, '--eval', "import('./scripts/lib/one-package.mjs').then(lib => lib.joinPackages())")
  return pathToFileURL(join(checkout, 'lib/library/dist/index.js')).href
}

const embedding = (url: string, keyFile: string): readonly string[] => [
  '--eval',
  `import('${url}').then(carillon => carillon.createSpeaker({ keyFile: '${keyFile}' })).then(speaker => speaker.setAddresses([{ address: '${vip}' }]))`,
]

/** The memory of a process that has been idle for `idleMs`, in MB. */
async function idle(args: readonly string[]): Promise<{ rss: number; anonymous: number }> {
  const child = spawn('unshare', ['--net', 'sh', '-c', onHost, 'sh', execPath, ...args], { stdio: 'ignore' })
  try {
    await pause(idleMs)
    const status = readFileSync(`/proc/${child.pid}/status`, 'utf8')
    const field = (name: string): number =>
      Number(new RegExp(`${name}:\\s+(\\d+)`).exec(status)?.[1]) * 0.001024
    return { rss: field('VmRSS'), anonymous: field('RssAnon') }
  } finally {
    child.kill('SIGKILL')
  }
}

/** What the package `carillon` costs a program, beside `carillon run`. */
export async function run(): Promise<BenchResult[]> {
  const url = await packaged(process.cwd())
  const costs: { ms: number; mb: number }[] = []
  for (let i = 0; i < runs; i++)
    costs.push(JSON.parse(await node(process.cwd(), 'bench/support/import-cost.mjs', url)))

  const folder = mkdtempSync(join(tmpdir(), 'carillon-bench-library-'))
  const keyFile = writeKeyFile(folder)
  const [embedded, program] = await Promise.all([
    idle(embedding(url, keyFile)),
    idle([
      'packages/cli/bin/carillon.js',
      'run',
      '--address',
      vip,
      '--gossip-join',
      '127.0.0.1',
      '--gossip-key-file',
      keyFile,
    ]),
  ]).finally(() => rmSync(folder, { recursive: true }))
  const memory = (name: string, key: 'rss' | 'anonymous'): BenchResult[] => [
    { name, unit: 'MB', value: embedded[key] },
    { name, unit: 'MB', product: 'carillon run', value: program[key] },
  ]
  return [
    { name: 'import: CPU', unit: 'ms', ...summary(costs.map(({ ms }) => ms)) },
    { name: 'import: RSS', unit: 'MB', ...summary(costs.map(({ mb }) => mb)) },
    ...memory('idle speaker: RSS', 'rss'),
    ...memory('idle speaker: memory that no file backs', 'anonymous'),
  ]
}
