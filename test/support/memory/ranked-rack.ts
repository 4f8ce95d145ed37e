import { type AddressEntry, arp, bgp, ndp } from '@carillon/speaker'
import { embedded } from '../simulator/site/programs.ts'
import { routePorts } from '../simulator/site/routed-ports.ts'
import { Router, routerAs } from '../simulator/site/router.ts'
import { Site } from '../simulator/site/site.ts'

export const vip = '192.0.2.53'
export const names = ['a', 'b', 'c']

/** Speakers with `rankRoutes`, behind a router with a hold time of 90 s and no BFD. */
export async function rack(
  entry: Partial<AddressEntry> = { layer2: false },
  {
    seed = 1,
    without = [] as string[],
    asn = 65_001,
    names = ['a', 'b', 'c'],
    gracefulRestart = false,
    bgpDrainTimeMs = 1500,
    routedPorts = false,
  } = {},
) {
  const unranked = new Set(without)
  const acquired: string[] = []
  const sick = new Set<string>()
  const site = new Site(seed, async environment => {
    const announcers = [
      arp(),
      ndp(),
      bgp({ asn, peers: [{ address: router.address, asn: routerAs, gracefulRestart }] }),
    ]
    const rankRoutes = !unranked.has(environment.name)
    const instance = await embedded(environment, { announcers, bgpDrainTimeMs, rankRoutes })
    instance.speaker.setAddresses([
      { address: vip, healthCheck: () => !sick.has(environment.name), ...entry },
    ])
    instance.speaker.on('acquired', () => acquired.push(environment.name))
    return instance
  })
  const routerMachine = site.addMachine('router')
  const machines = names.map(name => site.node(name).machine)
  if (routedPorts) routePorts(site, routerMachine, machines)
  const router = new Router(routerMachine, site.clock, { holdTimeMs: 90_000 })
  await site.form(names, 5000)
  const nextHops = () =>
    names.filter(name => router.nextHops(vip).some(({ peer }) => peer === site.node(name).address))
  const accepting = () => names.filter(name => site.node(name).machine.accepts(vip))
  const meds = () => [...new Set(router.nextHops(vip).map(({ attributes }) => attributes.med))]
  const cut = (name: string) =>
    site.network.impair({ cut: true }, ({ from, to }) => from === name || to === name)
  return Object.assign(site, { router, acquired, accepting, unranked, sick, nextHops, meds, cut })
}
