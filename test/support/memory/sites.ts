// Setups of the simulator's `Site` for scripted tests.
import { env } from 'node:process'
import type { CreateSpeakerOptions } from '@carillon/speaker'
import type { Client } from '../simulator/site/client.ts'
import type { Program } from '../simulator/site/node.ts'
import { type Daemon, type DaemonOptions, daemon, embedded } from '../simulator/site/programs.ts'
import { Site } from '../simulator/site/site.ts'

export type { Client, DaemonOptions }
export type Hosts = Site<Daemon>

export const runs =
  (manifests: readonly object[], options?: DaemonOptions): Program<Daemon> =>
  environment =>
    daemon(environment, manifests, options)

/** Hosts that all run with the same manifests and options. */
export const daemons = (seed: number, manifests: readonly object[], options?: DaemonOptions): Hosts =>
  new Site(seed, runs(manifests, options))

/** Gives the manifests to each host in turn, 5 ms apart. */
export async function publish(hosts: Hosts, manifests: readonly object[]): Promise<void> {
  for (const name of hosts.running) await hosts.during(5, hosts.on(name).source.set(manifests))
}

/** Runs while the client sends requests every 20 ms. Returns the number of rounds without a reply. */
export async function runWithRequests(site: Pick<Site, 'run'>, client: Client, ms: number): Promise<number> {
  let [unanswered, claims] = [0, client.claims.length]
  client.resolve()
  await site.run(
    ms,
    () => {
      if (client.claims.length === claims) unanswered++
      claims = client.claims.length
      client.resolve()
    },
    20,
  )
  return unanswered
}

/** Nodes that embed a speaker with an IPv4 and an IPv6 VIP, which prefer the nodes in the order of `names`. */
export async function controllers(names: readonly string[], options: CreateSpeakerOptions = {}) {
  const vips = ['10.9.1.100', 'fd09::1:100']
  /** The node of each `acquired` event for a VIP that the node did not hold. */
  const acquired: string[] = []
  const site = new Site(Number(env.CARILLON_SEED ?? 1), async environment => {
    const instance = await embedded(environment, options)
    instance.speaker.on('acquired', ({ again }) => again || acquired.push(environment.name))
    instance.speaker.setAddresses(vips.map(address => ({ address, preferredNodes: names })))
    return instance
  })
  const client = site.addClient(vips)
  await site.form(names, 15_000)
  acquired.length = 0
  return Object.assign(site, {
    acquired,
    owners: () => [...new Set(vips.flatMap(vip => site.holders(vip)))],
    clientCache: () => vips.map(vip => client.cache.get(vip)),
  })
}
