import { availableParallelism } from 'node:os'
import { join } from 'node:path'
import { env, execPath, hrtime } from 'node:process'
import { setTimeout as pause } from 'node:timers/promises'
import { fileURLToPath } from 'node:url'
import { Lab } from '../test/support/lab/lab.ts'
import { PrimaryLab } from '../test/support/lab/primary-lab.ts'
import type { BenchResult } from './support/result.ts'
import { count } from './support/settings.ts'
import { summary } from './support/statistics.ts'

type Kind = 'gossip' | 'quorum' | 'etcd'
const faults = { kill: 'kill -9', cut: 'link cut' } as const
type Fault = keyof typeof faults

const hosts = ['a', 'b', 'c']
const addressOf = (host: string): string => `10.89.0.${hosts.indexOf(host) + 1}`
const program = fileURLToPath(new URL('support/candidate.js', import.meta.url))
const now = (): number => Number(hrtime.bigint()) / 1e6

/**
 * Measures the time from a fault until another of three hosts runs the task: with and without a quorum, and with
 * etcd's election. Each host runs an etcd member with a 500 ms election timeout, which allows etcd's shortest lease: 1 s.
 *
 * A leased VIP is measured at a client, until its first commit on the next primary. `CARILLON_BENCH_MINUTES` (10) sets how long
 * it then runs with busy cores.
 *
 * `CARILLON_BENCH_ROUNDS` sets the rounds per fault (5). `CARILLON_BENCH_ETCD` names the etcd program; by default
 * it is the one of the cluster tests.
 */
export async function run(): Promise<BenchResult[]> {
  const rounds = count('CARILLON_BENCH_ROUNDS', 5)
  const etcd = env.CARILLON_BENCH_ETCD ?? join(env.KUBEBUILDER_ASSETS ?? '', 'etcd')
  const peer = await measure('etcd', rounds, etcd)
  const results: BenchResult[] = []
  for (const kind of ['gossip', 'quorum'] as const) {
    const times = await measure(kind, rounds)
    for (const fault of ['kill', 'cut'] as const)
      results.push({
        name: faults[fault],
        product: kind === 'quorum' ? 'Carillon with a quorum' : 'Carillon',
        ...summary(times[fault]),
        unit: 'ms',
        peer: { name: 'etcd', ...summary(peer[fault]) },
      })
  }
  return [...results, ...(await measureLeasedVip(rounds))]
}

async function measureLeasedVip(rounds: number): Promise<BenchResult[]> {
  await using lab = await PrimaryLab.build(4)
  const product = 'leased VIP'
  const results: BenchResult[] = []
  for (const name of Object.values(faults)) {
    const times: number[] = []
    for (let round = 0; round < rounds; round++) {
      const { host } = await lab.untilServed()
      const end = await lab.inject(name, host)
      const since = Date.now()
      // Polling would compete with the failover for the CPU.
      await pause(1500)
      times.push((await lab.untilServed(since, host)).at - since)
      await end()
      await pause(3500 + Math.random() * 500)
    }
    results.push({ name, product, ...summary(times), unit: 'ms' })
  }
  const minutes = count('CARILLON_BENCH_MINUTES', 10)
  const before = lab.terms.length
  for (let i = 0; i < 2 * availableParallelism(); i++)
    lab.launch('client', ['sh', '-c', 'while :; do :; done'])
  await pause(60_000 * minutes)
  await lab.untilServed()
  return [
    ...results,
    {
      name: `terms lost in ${minutes} minutes of busy cores`,
      product,
      value: lab.terms.length - before,
      unit: '',
    },
    { name: 'commits acknowledged by an old primary', product, value: lab.staleCommits.length, unit: '' },
  ]
}

async function measure(kind: Kind, rounds: number, etcd?: string): Promise<Record<Fault, number[]>> {
  await using lab = new Lab('leaders')
  for (const host of hosts) {
    await lab.addHost(host, [`${addressOf(host)}/24`])
    if (etcd !== undefined) lab.net.spawn(host, etcd, etcdArguments(host, lab.folder), { stdio: 'ignore' })
  }
  const terms: { readonly host: string; readonly at: number }[] = []
  const start = (host: string): void => {
    const { child } = lab.launch(host, [execPath, program, kind, host, lab.keyFile, ...hosts.map(addressOf)])
    child.stdout?.on('data', line => terms.push({ host, at: Number.parseFloat(String(line)) }))
  }
  const termAfter = async (since: number, except?: string): Promise<number> => {
    for (; now() < since + 30_000; await pause(5)) {
      const term = terms.find(({ host, at }) => at > since && host !== except)
      if (term) return term.at
    }
    throw new Error(`${kind}: no leader within 30 s`)
  }
  for (const host of hosts) start(host)
  await termAfter(now())
  const times: Record<Fault, number[]> = { kill: [], cut: [] }
  for (const fault of ['kill', 'cut'] as const)
    for (let round = 0; round < rounds; round++) {
      // A restarted voter waits for one lease. The random part varies the phase of the heartbeats.
      await pause(3500 + Math.random() * 500)
      const leader = terms.at(-1)?.host as string
      if (fault === 'cut') await lab.disconnect(leader)
      else lab.signal(leader, 'SIGKILL')
      const since = now()
      times[fault].push((await termAfter(since, leader)) - since)
      await lab.stop(leader, 'SIGKILL')
      // A shorter outage would count as packet loss, and raise the suspicion timeout of the next rounds.
      await pause(700)
      await lab.reconnect(leader)
      start(leader)
    }
  return times
}

function etcdArguments(host: string, folder: string): string[] {
  const peerUrl = (name: string): string => `http://${addressOf(name)}:2380`
  return Object.entries({
    name: host,
    'data-dir': join(folder, host),
    'listen-client-urls': 'http://127.0.0.1:2379',
    'advertise-client-urls': 'http://127.0.0.1:2379',
    'listen-peer-urls': peerUrl(host),
    'initial-advertise-peer-urls': peerUrl(host),
    'initial-cluster': hosts.map(name => `${name}=${peerUrl(name)}`).join(),
    'heartbeat-interval': 50,
    'election-timeout': 500,
  }).map(([flag, value]) => `--${flag}=${value}`)
}
