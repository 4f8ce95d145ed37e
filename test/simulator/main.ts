// The entry point of `npm run simulate`.
import { readFileSync } from 'node:fs'
import { availableParallelism } from 'node:os'
import { resolve } from 'node:path'
import { parseArgs } from 'node:util'
import { isMainThread } from 'node:worker_threads'
import { generate, generateLeased } from './generate.ts'
import { play } from './play.ts'
import { type Outcome, report } from './report.ts'
import { type Scenario, toJson } from './scenario.ts'
import { shrink } from './shrink.ts'
import { type Range, runRange, serveRange } from './workers.ts'

const usage = `npm run simulate -- [FIRST-LAST]               run a range of seeds (default 1-300)
    --scenario SCENARIO    run this scenario with the timing of each seed
    --jobs N               threads (default: one per CPU)
    --replay-every N       check that every Nth seed replays identically (default 50)
    --json                 print each failure as a line of JSON
npm run simulate -- replay SCENARIO [--logs]   print a timeline, optionally with the speakers' logs
npm run simulate -- shrink SCENARIO [INVARIANT]  print the simplest scenario that still fails

A SCENARIO is a seed, JSON, or a JSON file. With --leased, seeds describe a group with a leased VIP.
Exits with 1 after a violation.`

function scenarioOf(text: string | undefined, isLeased: boolean): Scenario {
  if (text === undefined) throw new TypeError('a scenario is missing')
  if (/^\d+$/.test(text)) return (isLeased ? generateLeased : generate)(Number(text))
  return {
    seed: 1,
    ...JSON.parse(
      text.startsWith('{') ? text : readFileSync(resolve(process.env.INIT_CWD ?? '', text), 'utf8'),
    ),
  }
}

function countOf(flag: string, text: string): number {
  if (!/^[1-9]\d*$/.test(text)) throw new TypeError(`${flag} ${text}: expected a positive integer`)
  return Number(text)
}

async function replay(scenario: Scenario, hasLogs: boolean): Promise<boolean> {
  const { timeline, violations } = await play(scenario, hasLogs)
  console.log([toJson(scenario), ...timeline].join('\n'))
  return violations.length === 0
}

async function printShrunk(scenario: Scenario, wanted: string | undefined): Promise<boolean> {
  const { violations } = await play(scenario)
  const violation = violations.find(({ invariant }) => invariant === (wanted ?? invariant))
  if (!violation) throw new TypeError(`the scenario does not violate ${wanted ?? 'an invariant'}`)
  console.log(toJson(await shrink(scenario, violation.invariant)))
  return true
}

async function run(range: Range, jobs: number, isJson: boolean): Promise<boolean> {
  const outcomes: Outcome[] = []
  await runRange(new URL(import.meta.url), range, jobs, outcome => {
    const { scenario, violations } = outcome
    outcomes.push(outcome)
    if (violations.length === 0) return
    const text = `seed ${scenario.seed}: ${violations.map(({ invariant }) => invariant).join(', ')} (${violations[0]?.message})`
    console.log(isJson ? JSON.stringify({ scenario, violations }) : text)
  })
  const { user, system } = process.cpuUsage()
  console[isJson ? 'error' : 'log'](report(outcomes, (user + system) / 1e6).join('\n'))
  return outcomes.every(({ violations }) => violations.length === 0)
}

async function main(): Promise<boolean> {
  const { values, positionals } = parseArgs({
    allowPositionals: true,
    options: {
      scenario: { type: 'string' },
      jobs: { type: 'string', default: String(availableParallelism()) },
      'replay-every': { type: 'string', default: '50' },
      json: { type: 'boolean', default: false },
      logs: { type: 'boolean', default: false },
      leased: { type: 'boolean', default: false },
      help: { type: 'boolean' },
    },
  })
  const [command = '1-300', subject, invariant] = positionals
  if (values.help) {
    console.log(usage)
    return true
  }
  if (command === 'replay') return replay(scenarioOf(subject, values.leased), values.logs)
  if (command === 'shrink') return printShrunk(scenarioOf(subject, values.leased), invariant)
  const [first = 0, last = first] = command.split('-').map(Number)
  if (!/^\d+(-\d+)?$/.test(command) || first > last)
    throw new TypeError(`${command}: expected seeds such as 1-300, replay or shrink`)
  const scenario = values.scenario === undefined ? undefined : scenarioOf(values.scenario, values.leased)
  const replayEvery = countOf('--replay-every', values['replay-every'])
  return run(
    { first, last, scenario, replayEvery, isLeased: values.leased },
    countOf('--jobs', values.jobs),
    values.json,
  )
}

if (isMainThread)
  process.exitCode = await main().then(
    hasPassed => (hasPassed ? 0 : 1),
    (error: Error) => {
      console.error(`${error.message}; see --help`)
      return 2
    },
  )
else await serveRange()
