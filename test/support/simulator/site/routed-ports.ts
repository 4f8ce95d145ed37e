import { CarillonError } from '@carillon/core'
import type { MemoryMachine } from '@carillon/core/testing'
import { type Site, segments } from './site.ts'

/** The round trip to the router. */
const icmpMs = 0.4

/**
 * Puts each machine in a subnet of its own on `lan`, behind a port of the router. ARP and NDP do not pass between
 * the machines. The router answers "network unreachable" to each connection for a machine that it cannot reach.
 */
export function routePorts(
  { network, clock }: Pick<Site, 'network' | 'clock'>,
  router: MemoryMachine,
  machines: readonly MemoryMachine[],
): void {
  const names = new Set(machines.map(({ name }) => name))
  network.impair(
    { cut: true },
    ({ from, to, segment, frame }) =>
      segment === 'lan' && frame !== undefined && names.has(from) && names.has(to),
  )

  const reachesRouter = (name: string): boolean =>
    !network.pathOf(name, router.name, { segment: 'lan' }).cut &&
    !network.pathOf(router.name, name, { segment: 'lan' }).cut

  for (const machine of machines) {
    narrowSubnets(machine)
    const { host } = machine
    const connect = host.connect.bind(host)
    host.connect = async (to, options) => {
      const target = network.hostAt(to.address)
      // A machine that is cut off itself gets no ICMP message either.
      if (!target || reachesRouter(target.name) || !reachesRouter(host.name)) return connect(to, options)

      await new Promise<void>(resolve => clock.after(icmpMs, resolve))
      throw new CarillonError('ENETUNREACH', `the router has no route to ${to.address}`)
    }
  }
}

/** Leaves no other machine in the subnets of the machine's addresses. */
function narrowSubnets({ host }: MemoryMachine): void {
  const { link: name } = segments.lan
  const link = host.interfaces().find(each => each.name === name)
  const addresses = (link?.addresses ?? []).map(entry => {
    if (entry.scope === 'link') return entry
    return { ...entry, prefixLength: entry.address.includes(':') ? 128 : 32 }
  })
  host.setLink({ name, addresses })
}
