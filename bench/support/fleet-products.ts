import { env, execPath } from 'node:process'
import { gossipKey } from '../../test/support/lab/gossip-key.ts'
import type { SegmentNode } from './segment.ts'
import { bin } from './speakers.ts'

/** The VIPs that the hosts of a fleet share. */
export const fleetVips: readonly string[] = Array.from({ length: 20 }, (_, i) => `10.77.0.${201 + i}`)

/** What one host knows, according to its log. */
export interface View {
  /** The number of alive members, including this host. */
  alive: number
  /** The members that this host has declared dead. */
  readonly failed: Set<string>
}

/** A program that runs on each host of a fleet. */
export interface FleetProduct {
  readonly name: string
  /** Whether the program announces `fleetVips`. Otherwise it only tracks the membership. */
  readonly announces: boolean
  /** @param keyFile contains `gossipKey` */
  command(host: SegmentNode, seeds: readonly string[], keyFile: string): readonly [string, ...string[]]
  /** Applies one line of the log to the view. */
  read(line: string, view: View): void
}

const carillon = (product: string, program: string): FleetProduct => ({
  name: product,
  announces: true,
  command: ({ name }, seeds, keyFile) => [
    execPath,
    program,
    'run',
    `--node=${name}`,
    `--gossip-key-file=${keyFile}`,
    '--log-format=json',
    ...fleetVips.map(vip => `--address=${vip}`),
    ...seeds.map(seed => `--gossip-join=${seed}`),
  ],
  read(line, view) {
    if (!line.startsWith('{')) return
    const { alive, gone = [] }: { alive?: number; gone?: string[] } = JSON.parse(line)
    view.alive = alive ?? view.alive
    for (const name of gone) view.failed.add(name)
  },
})

const serf: FleetProduct = {
  name: 'serf',
  announces: false,
  command: ({ name, address }, seeds) => [
    'serf',
    'agent',
    `-node=${name}`,
    `-bind=${address}`,
    `-encrypt=${gossipKey}`,
    '-profile=lan',
    '-retry-interval=1s',
    ...seeds.filter(seed => seed !== address).map(seed => `-retry-join=${seed}`),
  ],
  read(line, view) {
    const [, event, member = ''] = /serf: EventMember(Join|Failed): (\S+)/.exec(line) ?? []
    if (event) view.alive += event === 'Join' ? 1 : -1
    if (event === 'Failed') view.failed.add(member)
  },
}

const baseline = env.CARILLON_BASELINE

export const fleetProducts: readonly FleetProduct[] = [
  carillon('Carillon', bin),
  ...(baseline ? [carillon('baseline', baseline)] : []),
  serf,
]
