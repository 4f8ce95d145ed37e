// The entry point of `npm run simulate`.
import { readFileSync } from 'node:fs'
import { availableParallelism } from 'node:os'
import { resolve } from 'node:path'
import { parseArgs } from 'node:util'
import { isMainThread } from 'node:worker_threads'
import { buildRelease, previousRelease } from '../previous-release.ts'
import * as faults from './commands.ts'
import { printFamilies } from './families/commands.ts'
import { type FaultJob, generators, playFaultSeed } from './job.ts'
import * as kubernetes from './kubernetes/commands.ts'
import { generateKubernetes } from './kubernetes/generate.ts'
import { type KubernetesJob, playKubernetesSeed } from './kubernetes/job.ts'
import * as routine from './routine/commands.ts'
import { generate as generateRoutine } from './routine/generate/generate.ts'
import { playRoutineSeed, type RoutineJob } from './routine/job.ts'
import { clusterKinds } from './routine/versions.ts'
import { type Range, serveRange } from './workers.ts'

const usage = `npm run simulate -- [FIRST-LAST]               run a range of seeds (default 1-300)
    --scenario SCENARIO    run this scenario with the timing of each seed
    --bgp                  run only the seeds that have a BGP router
    --settings             seeds that draw all settings, and overlap faults with routine work
    --ranked               such seeds with rankRoutes; each anycast seed also runs without it
    --jobs N               threads (default: one per CPU)
    --replay-every N       check that every Nth seed replays identically (default 50)
    --json                 print each failure as a line of JSON
npm run simulate -- replay SCENARIO [--logs]   print a timeline, optionally with the speakers' logs
npm run simulate -- shrink SCENARIO [INVARIANT]  print the simplest scenario that still fails
npm run simulate -- compare [FIRST-LAST]       name the routine seeds that are worse than on the previous release
npm run simulate -- families [FIRST-LAST]      run every family of seeds, and print the table of the guarantees

A SCENARIO is a seed, JSON, or a JSON file. With --leased, seeds describe a group with a leased VIP.
With --kubernetes, they describe the DaemonSet on nodes that lose the API server or cannot forward.
With --routine, they describe routine work without faults:
    --cluster KIND         the speakers' version: current (default), previous or mixed
    --vip ADDRESS          replay the events of this VIP (default: the first three harmed VIPs)
Exits with 1 after a violation, or if compare finds a worse seed.`

function scenarioOf<Scenario>(text: string | undefined, generator: (seed: number) => Scenario): Scenario {
  if (text === undefined) throw new TypeError('a scenario is missing')
  if (/^\d+$/.test(text)) return generator(Number(text))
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

function rangeOf(text: string | undefined, { jobs, bgp }: CommandLine['values']): Range {
  const seeds = text ?? '1-300'
  const [first = 0, last = first] = seeds.split('-').map(Number)
  if (!/^\d+(-\d+)?$/.test(seeds) || first > last)
    throw new TypeError(`${seeds}: expected seeds such as 1-300, replay, shrink, compare or families`)
  return { first, last, threads: countOf('--jobs', jobs), isBgpOnly: bgp, entry: new URL(import.meta.url) }
}

const syntax = {
  allowPositionals: true,
  options: {
    scenario: { type: 'string' },
    jobs: { type: 'string', default: String(availableParallelism()) },
    'replay-every': { type: 'string', default: '50' },
    bgp: { type: 'boolean', default: false },
    json: { type: 'boolean', default: false },
    settings: { type: 'boolean', default: false },
    ranked: { type: 'boolean', default: false },
    logs: { type: 'boolean', default: false },
    leased: { type: 'boolean', default: false },
    routine: { type: 'boolean', default: false },
    kubernetes: { type: 'boolean', default: false },
    cluster: { type: 'string' },
    vip: { type: 'string' },
    help: { type: 'boolean' },
  },
} as const
type CommandLine = ReturnType<typeof parseArgs<typeof syntax>>

function simulateFaults({ values, positionals }: CommandLine): Promise<boolean> {
  const [command, subject, invariant] = positionals
  if (values.cluster || values.vip) throw new TypeError('--cluster and --vip need --routine')

  if (values.leased && values.bgp) throw new TypeError('seeds with a leased VIP have no BGP router')

  if (values.leased && values.settings) throw new TypeError('--leased and --settings cannot be combined')

  const family = (['leased', 'ranked', 'settings'] as const).find(name => values[name]) ?? 'faults'
  const generator = generators[family]
  if (command === 'replay') return faults.replay(scenarioOf(subject, generator), values.logs)
  if (command === 'shrink') return faults.printShrunk(scenarioOf(subject, generator), invariant)

  const job: FaultJob = {
    kind: 'faults',
    scenario: values.scenario === undefined ? undefined : scenarioOf(values.scenario, generator),
    replayEvery: countOf('--replay-every', values['replay-every']),
    family,
  }
  return faults.run(rangeOf(command, values), job, values.json)
}

async function simulateRoutine({ values, positionals }: CommandLine): Promise<boolean> {
  const [command, subject, rule] = positionals
  if (values.leased) throw new TypeError('routine seeds have no leased VIP')
  const cluster = clusterKinds.find(kind => kind === (values.cluster ?? 'current'))
  if (!cluster) throw new TypeError(`--cluster ${values.cluster}: expected current, previous or mixed`)

  if (command === 'compare' || cluster !== 'current') {
    console.error(
      `The previous release is ${previousRelease.commit}. It is built once, in ${previousRelease.folder}.`,
    )
    await buildRelease(previousRelease.commit)
  }

  if (command === 'replay')
    return routine.replay(scenarioOf(subject, generateRoutine), cluster, values.logs, values.vip)
  if (command === 'shrink') return routine.printShrunk(scenarioOf(subject, generateRoutine), cluster, rule)

  const options = {
    scenario: values.scenario === undefined ? undefined : scenarioOf(values.scenario, generateRoutine),
    replayEvery: countOf('--replay-every', values['replay-every']),
  }
  if (command === 'compare') return routine.compare(rangeOf(subject, values), options)
  return routine.run(rangeOf(command, values), options, cluster, values.json)
}

function simulateKubernetes({ values, positionals }: CommandLine): Promise<boolean> {
  const [command, subject, invariant] = positionals
  if (values.leased || values.routine || values.cluster || values.vip || command === 'compare')
    throw new TypeError(
      '--kubernetes cannot be combined with --leased, --routine, --cluster, --vip or compare',
    )

  if (command === 'replay') return kubernetes.replay(scenarioOf(subject, generateKubernetes), values.logs)
  if (command === 'shrink') return kubernetes.printShrunk(scenarioOf(subject, generateKubernetes), invariant)

  const job: KubernetesJob = {
    kind: 'kubernetes',
    scenario: values.scenario === undefined ? undefined : scenarioOf(values.scenario, generateKubernetes),
    replayEvery: countOf('--replay-every', values['replay-every']),
  }
  return kubernetes.run(rangeOf(command, values), job, values.json)
}

function simulateFamilies({ values, positionals }: CommandLine): Promise<boolean> {
  const [, seeds] = positionals
  const selectors = [
    'scenario',
    'bgp',
    'settings',
    'ranked',
    'leased',
    'kubernetes',
    'routine',
    'cluster',
  ] as const
  const selector = selectors.find(name => values[name])
  if (selector) throw new TypeError(`families cannot be combined with --${selector}`)

  const replayEvery = countOf('--replay-every', values['replay-every'])
  return printFamilies(published => rangeOf(seeds ?? published, values), replayEvery)
}

async function main(): Promise<boolean> {
  const commandLine = parseArgs(syntax)
  const { values, positionals } = commandLine
  if (values.help) {
    console.log(usage)
    return true
  }
  if (positionals[0] === 'families') return simulateFamilies(commandLine)
  if (values.kubernetes) return simulateKubernetes(commandLine)
  if (values.routine || positionals[0] === 'compare') return simulateRoutine(commandLine)
  return simulateFaults(commandLine)
}

function playSeed(job: FaultJob | RoutineJob | KubernetesJob, seed: number): Promise<object> {
  if (job.kind === 'kubernetes') return playKubernetesSeed(job, seed)
  return job.kind === 'routine' ? playRoutineSeed(job, seed) : playFaultSeed(job, seed)
}

function hasBgp(job: FaultJob | RoutineJob | KubernetesJob, seed: number): boolean {
  if (job.kind === 'kubernetes')
    return (job.scenario ?? generateKubernetes(seed)).services.some(({ bgp }) => bgp)
  const generator = job.kind === 'routine' ? generateRoutine : generators[job.family]
  return (job.scenario ?? generator(seed)).bgp === true
}

if (isMainThread)
  process.exitCode = await main().then(
    hasPassed => (hasPassed ? 0 : 1),
    (error: Error) => {
      console.error(`${error.message}; see --help`)
      return 2
    },
  )
else await serveRange(playSeed, hasBgp)
