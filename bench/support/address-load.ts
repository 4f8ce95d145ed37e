import { createInterface } from 'node:readline'
import { setTimeout as pause } from 'node:timers/promises'
import { Lab } from '../../test/support/lab/lab.ts'
import type { BenchResult } from './result.ts'
import { count } from './settings.ts'
import { summary } from './statistics.ts'

type Reply = Readonly<Record<'ms' | 'callMs' | 'cpuMs' | 'acquired' | 'rate', number>>

const program = 'bench/support/address-controller.mjs'
const nodes = ['node-a', 'node-b', 'node-c']
const size = 10_000

/** Starts a controller, and returns the function that sends it a command. */
function start(lab: Lab, node: string): (command: number | string) => Promise<Reply> {
  const options = JSON.stringify({ peers: ['10.77.0.11'] })
  const { stdin, stdout } = lab.net.spawn(node, process.execPath, [program, node, options], {
    stdio: ['pipe', 'pipe', 'inherit'],
  })
  if (!stdin || !stdout) throw new Error(`cannot start ${program}`)
  const lines = createInterface(stdout)[Symbol.asyncIterator]()
  return async command => {
    stdin.write(`${command}\n`)
    return JSON.parse((await lines.next()).value)
  }
}

/** The cost of 10,000 addresses for three embedded speakers with the default options. */
export async function measureLoad(): Promise<BenchResult[]> {
  await using lab = new Lab('load')
  for (const [i, node] of nodes.entries()) await lab.addHost(node, [`10.77.0.1${i + 1}/8`])
  const controllers = nodes.map(node => start(lab, node))
  const send = (command: number | string): Promise<Reply[]> =>
    Promise.all(controllers.map(run => run(command)))
  const result = (name: string, unit: string, values: number[]): BenchResult => ({
    name,
    unit,
    product: 'createSpeaker',
    ...summary(values),
  })
  async function cpu(
    name: string,
    commandOf: (run: number) => number | string,
    field: keyof Reply = 'cpuMs',
  ): Promise<BenchResult> {
    const values: number[] = []
    for (let run = 1; run <= count('CARILLON_BENCH_RUNS', 5); run++)
      values.push(...(await send(commandOf(run))).map(reply => reply[field]))
    return result(name, 'ms', values)
  }
  await send(0)
  await pause(3000)
  const first = await send(size)
  await pause(5000)
  const acquired = (await send(size)).reduce((sum, reply) => sum + reply.acquired, 0)
  return [
    result('all at once: until every node reports all as announced', 'ms', [
      Math.max(...first.map(({ ms }) => ms)),
    ]),
    result('all at once: addresses acquired twice', '', [acquired - size]),
    await cpu('CPU: no call', () => 'idle'),
    await cpu('CPU: list unchanged', () => size),
    await cpu('CPU: list unchanged, the call alone', () => size, 'callMs'),
    await cpu('CPU: one address added', run => size + run),
    await cpu('CPU: AddressPool.assign, all new', () => 'pool'),
    result(
      'requests for one shared health check URL',
      '/s',
      (await send('check')).map(({ rate }) => rate),
    ),
  ]
}
