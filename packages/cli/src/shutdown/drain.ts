import type { SpeakerStatus } from '@carillon/core'
import type { PlannedAnnouncement, ServiceDocument } from '@carillon/model'
import { familyOf, formatAddress, maskAddress, parseAddress } from '@carillon/runtime'
import { compareText } from '@carillon/runtime/unstable'
import { serviceName } from '../service-name.ts'

/** A Service before a node is drained, and its announcements afterwards. */
export interface Drained {
  readonly service: ServiceDocument & Pick<SpeakerStatus['services'][number], 'verdicts'>
  readonly after: readonly PlannedAnnouncement[]
}

/** A layer 2 address that the node owns. */
export interface AddressMove {
  readonly protocol: 'layer2'
  readonly address: string
  /** `namespace/name`, sorted. */
  readonly services: readonly string[]
  /** The next owner; null: none. */
  readonly to: string | null
}

/** A route that the node announces. */
export interface RouteLoss {
  readonly protocol: 'bgp'
  readonly prefix: string
  /** `namespace/name`, sorted. */
  readonly services: readonly string[]
  /** The other nodes that announce it, sorted. */
  readonly nodes: readonly string[]
  /** The route has a single owner, which `nodes` would become. */
  readonly moves?: true
}

/** An address that no node would announce any more, by any protocol. */
export interface Orphan {
  /** `namespace/name` */
  readonly service: string
  readonly address: string
}

/** A VIP that would go down, whether or not a node would still announce it. */
export interface Outage extends Orphan {
  /** What keeps the other nodes from serving it. */
  readonly message: string
}

/** The effect of stopping the speaker of a node; the output of `carillon drain --dry-run --json`. */
export interface DrainDocument {
  readonly node: string
  /** By address. */
  readonly addresses: readonly AddressMove[]
  /** By prefix. */
  readonly routes: readonly RouteLoss[]
  /** By Service and address. */
  readonly orphans: readonly Orphan[]
  /** From the verdicts of a running speaker. Absent if there are none. */
  readonly outages?: readonly Outage[]
}

/** The announced address or prefix. */
const subjectOf = (announcement: PlannedAnnouncement): string =>
  announcement.protocol === 'bgp' ? announcement.prefix : announcement.address

/** Whether a prefix holds an address. */
function holds(prefix: string, address: string): boolean {
  const [network = '', length = ''] = prefix.split('/')
  if (familyOf(network) !== familyOf(address)) return false
  return formatAddress(maskAddress(parseAddress(address), Number(length))) === network
}

/** Whether any node announces the address. */
const isAnnounced = (announcements: readonly PlannedAnnouncement[], address: string): boolean =>
  announcements.some(announcement =>
    announcement.protocol === 'bgp' ? holds(announcement.prefix, address) : announcement.address === address,
  )

/** The VIPs that only this node can serve, or whose lease needs its vote. */
export function outagesWithout(node: string, services: readonly Drained['service'][]): readonly Outage[] {
  const outages: Outage[] = []
  for (const service of services)
    for (const { address, lastNode, neededVoters } of service.verdicts ?? []) {
      const vip = { service: serviceName(service), address }
      if (lastNode?.node === node) outages.push({ ...vip, message: lastNode.why })
      else if (neededVoters?.includes(node))
        outages.push({
          ...vip,
          message: `its lease needs the vote of ${node}, so Carillon must keep running there`,
        })
    }
  return outages
}

/** Describes the effect of draining `node`. Pure. */
export function describeDrain(node: string, drained: readonly Drained[]): DrainDocument {
  const addresses = new Map<string, AddressMove>()
  const routes = new Map<string, RouteLoss>()
  const orphans: Orphan[] = []
  for (const { service, after } of drained) {
    const key = serviceName(service)
    const withService = (known: { readonly services: readonly string[] } | undefined): readonly string[] =>
      [...new Set([...(known?.services ?? []), key])].sort(compareText)
    for (const announcement of service.announcements) {
      if (announcement.node !== node) continue
      const subject = subjectOf(announcement)
      const stays = after.filter(
        other => other.protocol === announcement.protocol && subjectOf(other) === subject,
      )
      if (announcement.protocol === 'layer2') {
        const known = addresses.get(subject)
        const to = stays[0]?.node ?? known?.to ?? null
        addresses.set(subject, { protocol: 'layer2', address: subject, services: withService(known), to })
      } else {
        const known = routes.get(subject)
        const nodes = [...new Set([...(known?.nodes ?? []), ...stays.map(other => other.node)])].sort(
          compareText,
        )
        const moves = nodes.some(name => isStandby(name, service))
        routes.set(subject, {
          protocol: 'bgp',
          prefix: subject,
          services: withService(known),
          nodes,
          ...(moves && { moves }),
        })
      }
    }
    for (const address of service.addresses) {
      if (isAnnounced(service.announcements, address) && !isAnnounced(after, address))
        orphans.push({ service: key, address })
    }
  }
  const outages = outagesWithout(
    node,
    drained.map(({ service }) => service),
  )
  return {
    node,
    ...(outages.length > 0 && { outages }),
    addresses: [...addresses.values()].sort((a, b) => compareText(a.address, b.address)),
    routes: [...routes.values()].sort((a, b) => compareText(a.prefix, b.prefix)),
    orphans: orphans.sort((a, b) => compareText(a.service, b.service) || compareText(a.address, b.address)),
  }
}

/** The fields of a Service in a speaker's status that are used here. */
type ServiceStatus = ServiceDocument & {
  readonly owner: string | null
  readonly succession: readonly string[]
}

/** Only with `singleOwner` does a node announce no route although it is eligible. */
const isStandby = (name: string, { announcements, silent }: ServiceDocument): boolean =>
  silent.length > 0 &&
  ![...announcements, ...silent].some(({ protocol, node }) => protocol === 'bgp' && node === name)

/**
 * The announcements of all Services without `node`: its anycast routes are withdrawn, and its addresses fail over to
 * the standby node. A shared address follows the first Service that lists it.
 */
export function withoutNode(node: string, services: readonly ServiceStatus[]): readonly Drained[] {
  const successors = new Map<string, string | undefined>()
  for (const { owner, addresses, succession } of services) {
    if (owner !== node) continue
    for (const address of addresses)
      if (!successors.has(address))
        successors.set(
          address,
          succession.find(other => other !== node),
        )
  }
  return services.map(service => ({
    service,
    after: service.announcements.flatMap((announcement): readonly PlannedAnnouncement[] => {
      if (announcement.node !== node) return [announcement]
      const [address = ''] = subjectOf(announcement).split('/')
      const successor = successors.get(address)
      if (successor === undefined) return []
      const moves = announcement.protocol === 'layer2' || isStandby(successor, service)
      return moves ? [{ ...announcement, node: successor }] : []
    }),
  }))
}
