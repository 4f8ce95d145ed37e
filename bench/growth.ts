// The CPU time of each command for each feature of a host's files, by the number of entries. One host, in a network namespace.
// CARILLON_BENCH_FEATURES=routes,hooks selects features, and CARILLON_BENCH_SIZES=100,1000 the sizes.
import type { ChildProcess } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { env, execPath } from 'node:process'
import { setTimeout as pause } from 'node:timers/promises'
import { type Feature, features } from './support/host-features.ts'
import type { BenchResult } from './support/result.ts'
import { exited, Segment } from './support/segment.ts'
import { bin } from './support/speakers.ts'

const host = 'n1'
const timeoutMs = 120_000
/** The kernel reports CPU time in hundredths of a second. */
const tickMs = 10

function cpuMsOf(pid: number): number {
  const fields = readFileSync(`/proc/${pid}/stat`, 'utf8').split(') ')[1]?.split(' ') ?? []
  return tickMs * (Number(fields[11]) + Number(fields[12]))
}

/** The CPU time of a command, with all its threads. */
async function cpuMsOfCommand(segment: Segment, ...words: readonly string[]): Promise<number> {
  const script = 'TIMEFORMAT="%U %S"; time "$@" >/dev/null 2>&1'
  const { code, stderr } = await segment.net.exec(host, 'bash', [
    '-c',
    script,
    'bash',
    execPath,
    bin,
    ...words,
  ])
  if (code !== 0) throw new Error(`carillon ${words.join(' ')} exits with ${code}`)
  const [user = 0, system = 0] = stderr.trim().split(' ').map(Number)
  return Math.round(1000 * (user + system))
}

/** A running speaker, and the CPU time of its steps. */
class Speaker {
  readonly #process: ChildProcess
  #log = ''
  #cpuMs = 0

  constructor(segment: Segment, file: string) {
    // Without real-time priority, so that a large size cannot starve the machine.
    const args = ['--bounding-set=-sys_nice', execPath, bin, 'run', '--node', host, '--config', file]
    const environment = { ...env, STATE_DIRECTORY: segment.folder }
    this.#process = segment.net.spawn(host, 'setpriv', args, {
      stdio: ['ignore', 'pipe', 'pipe'],
      env: environment,
    })
    for (const stream of [this.#process.stdout, this.#process.stderr])
      stream?.on('data', chunk => {
        this.#log += chunk
      })
  }

  /** The CPU time since the last call, until `message` is logged and a second more has passed. */
  async cpuMsUntil(message: string): Promise<number> {
    const deadline = performance.now() + timeoutMs
    while (!this.#log.includes(message)) {
      if (performance.now() > deadline || this.#process.exitCode !== null)
        throw new Error(`the speaker has not logged "${message}": ${this.#log.slice(-500)}`)
      await pause(50)
    }
    await pause(1000)
    return this.cpuMs()
  }

  /** The CPU time since the last call. */
  cpuMs(): number {
    const before = this.#cpuMs
    this.#cpuMs = cpuMsOf(this.#process.pid ?? 0)
    return this.#cpuMs - before
  }

  reload(): void {
    this.#process.kill('SIGHUP')
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#process.kill('SIGKILL')
    await exited(this.#process)
  }
}

async function measure(
  { file, manifests }: Feature,
  size: number,
): Promise<Readonly<Record<string, number>>> {
  await using segment = await Segment.build('growth', 1)
  await segment.net.ipIn(host, 'address', 'add', '10.64.0.1/16', 'dev', 'eth0')
  const write = async (count: number): Promise<{ config: string; objects: string }> => {
    const objects = await segment.file('objects.yaml', manifests?.(count) ?? '')
    const common = `keyFile: ${segment.keyFile}\npeers: [127.0.0.1]\n`
    const own = manifests ? `manifests: [${objects}]\ncheckPorts: false\n` : ''
    return { config: await segment.file('carillon.yaml', common + own + (file?.(count) ?? '')), objects }
  }

  // The reload adds the last entry, so the size stays within a limit.
  const { config, objects } = await write(size - 1)
  const validate = await cpuMsOfCommand(
    segment,
    'validate',
    ...(manifests ? [objects, '--standalone'] : [config]),
  )
  // `plan` reads only manifests, so it gets the file's VIPs in that form.
  const printed = manifests
    ? undefined
    : await segment.net.exec(host, 'sh', [
        '-c',
        `"$@" > ${objects}`,
        'sh',
        execPath,
        bin,
        'run',
        config,
        '--print-manifests',
      ])
  if (printed?.code) throw new Error(printed.stderr)
  const plan = await cpuMsOfCommand(segment, 'plan', objects, '--standalone', '--alive', host)

  await using speaker = new Speaker(segment, config)
  const run = await speaker.cpuMsUntil('speaker running')
  await write(size)
  speaker.reload()
  const reload = await speaker.cpuMsUntil('configuration reloaded')
  const status = (await cpuMsOfCommand(segment, 'status')) + speaker.cpuMs()
  return { validate, plan, run, reload, status }
}

export async function run(): Promise<BenchResult[]> {
  const names = env.CARILLON_BENCH_FEATURES?.split(',') ?? Object.keys(features)
  const sizes = env.CARILLON_BENCH_SIZES?.split(',').map(Number) ?? [100, 1000, 10_000]
  const results: BenchResult[] = []
  for (const name of names) {
    const feature = features[name]
    if (!feature)
      throw new Error(`there is no feature ${name}; choose among ${Object.keys(features).join(', ')}`)
    // With a limit, the sizes keep their ratios, and end at that limit.
    const scale = Math.min(1, (feature.limit ?? 10_000) / 10_000)
    for (const size of sizes.map(each => each * scale).filter(each => each >= 10)) {
      const times = await measure(feature, size)
      console.error(name, size, JSON.stringify(times))
      for (const [command, value] of Object.entries(times))
        results.push({ name: `${name}, ${size.toLocaleString('en')}: ${command}`, unit: 'ms', value })
    }
  }
  return results
}
