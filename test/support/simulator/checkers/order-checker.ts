import type { Cluster } from '../cluster.ts'
import { extraVip } from '../scenario.ts'

/** Checks that a host loads the source ranges of a VIP, then accepts the VIP, and only then claims it by ARP or NDP. */
export function orderChecker(cluster: Cluster): {
  onClaim(host: string, address: string): void
  check(): void
} {
  const { scenario, nodes, trace } = cluster
  let accepting: ReadonlySet<string> = new Set()
  return {
    onClaim(host, address) {
      if (!scenario.noDelivery && !cluster.node(host).machine.accepts(address))
        trace.violate('announcedFirst', `${host} claims ${address}, but does not accept it`)
    },
    check() {
      // An address list has no source ranges, and a VIP lingers on lo after its Service and its rules are gone.
      const limited = scenario.embedded ? [] : nodes.filter(node => node.edited > 0)
      for (const { name, machine } of limited) {
        const isNew = machine.accepts(extraVip) && !accepting.has(name)
        if (isNew && !machine.nftRules.includes(extraVip))
          trace.violate('acceptedFirst', `${name} accepts ${extraVip} without its source ranges`)
      }
      accepting = new Set(nodes.filter(({ machine }) => machine.accepts(extraVip)).map(({ name }) => name))
    },
  }
}
