import { execFile, spawn } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { execPath } from 'node:process'
import { setTimeout as pause } from 'node:timers/promises'
import { pathToFileURL } from 'node:url'
import { promisify } from 'node:util'
import { buildRelease } from '../test/support/previous-release.ts'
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

const embedding = (url: string): readonly string[] => [
  '--eval',
  `import('${url}').then(carillon => carillon.createSpeaker()).then(speaker => speaker.setAddresses([{ address: '${vip}' }]))`,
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

/** What the package `carillon` costs a program, beside version 0.2.0 and `carillon run`. */
export async function run(): Promise<BenchResult[]> {
  const ours = await packaged(process.cwd())
  const theirs = await packaged(join(await buildRelease('65b9505a'), '../../../..'))
  const costs: Record<string, { ms: number; mb: number }[]> = { [ours]: [], [theirs]: [] }
  for (let i = 0; i < runs; i++)
    for (const url of [ours, theirs])
      costs[url]?.push(JSON.parse(await node(process.cwd(), 'bench/support/import-cost.mjs', url)))
  const imported = (name: string, unit: string, key: 'ms' | 'mb'): BenchResult => {
    const of = (url: string): ReturnType<typeof summary> => summary((costs[url] ?? []).map(cost => cost[key]))
    return { name, unit, ...of(ours), peer: { name: '0.2.0', ...of(theirs) } }
  }
  const [embedded, released, program] = await Promise.all([
    idle(embedding(ours)),
    idle(embedding(theirs)),
    idle(['packages/cli/bin/carillon.js', 'run', '--address', vip]),
  ])
  const memory = (name: string, key: 'rss' | 'anonymous'): BenchResult[] => [
    { name, unit: 'MB', value: embedded[key], peer: { name: '0.2.0', value: released[key] } },
    { name, unit: 'MB', product: 'carillon run', value: program[key] },
  ]
  return [
    imported('import: CPU', 'ms', 'ms'),
    imported('import: RSS', 'MB', 'mb'),
    ...memory('idle speaker: RSS', 'rss'),
    ...memory('idle speaker: memory that no file backs', 'anonymous'),
  ]
}
