import type { ServiceStatus, SpeakerStatus } from '@carillon/core'
import type { Plan } from '@carillon/model'
import { explainRanking, rangesHave, segmentsOf } from '@carillon/model/unstable'
import { definedFields } from '@carillon/runtime/unstable'
import type { AddressHolders, AddressRow, ExplanationResponse } from '@carillon/web'
import { byOwner } from '../placements.ts'
import { serviceName } from '../service-name.ts'
import { announcementTexts, ownerReason, routingNodes, silentGroups, standbysOf } from '../vip-claims.ts'

/** The Services that use one address. */
export type AddressStatus = Pick<SpeakerStatus, 'services'>

/** The status of the Service whose election decides an address, narrowed to that address. Undefined if it is not assigned. */
export function serviceAt(
  plan: Plan,
  address: string,
  { services }: AddressStatus,
): ServiceStatus | undefined {
  const decidedBy = plan.addresses.get(address)?.decidedBy
  const service = services.find(each => serviceName(each) === decidedBy) ?? services[0]
  const part = service && byOwner(service).find(({ addresses }) => addresses.includes(address))
  if (!part) return undefined

  // Any Service that shares the address may announce it.
  const announcements = services
    .flatMap(each => each.announcements)
    .filter(each =>
      each.protocol === 'bgp' ? rangesHave(segmentsOf([each.prefix]), address) : each.address === address,
    )
  const distinct = new Map(announcements.map(each => [JSON.stringify(each), each]))
  const verdicts = part.verdicts?.filter(verdict => verdict.address === address) ?? []
  // One address of a dual-stack Service can lack an owner.
  const hasOwner = plan.addresses.get(address)?.node !== undefined
  return {
    ...part,
    ...(!hasOwner && { owner: null, succession: [] }),
    announcements: [...distinct.values()],
    verdicts,
  }
}

/** Why a standby has a lower priority for the Service. Undefined if it is only outranked. */
const standbyProblem = ({ silent }: ServiceStatus, name: string): string | undefined =>
  silent.find(({ node, protocol }) => node === name && protocol === 'layer2')?.detail

/** The columns OWNER and NEXT of `carillon status`. */
export function holdersOf(service: ServiceStatus): AddressHolders {
  const [standby] = standbysOf(service)
  return {
    routing: routingNodes(service),
    ...definedFields({
      standby,
      standbyProblem: standby && standbyProblem(service, standby),
    }),
  }
}

/** What `carillon explain` says about one address. Undefined if the address is not assigned. */
export function explanation(
  plan: Plan,
  row: AddressRow,
  status: AddressStatus,
): ExplanationResponse | undefined {
  const { address } = row
  const service = serviceAt(plan, address, status)
  if (!service) return undefined

  const placements = plan.services.get(serviceName(service))?.placements
  const tiers = placements?.find(({ addresses }) => addresses.includes(address))?.tiers() ?? []
  const { confirmed, unconfirmed } = announcementTexts(service)
  return {
    address,
    row,
    ...definedFields({ decidedBy: plan.addresses.get(address)?.decidedBy, hint: service.hint }),
    candidates: tiers
      .flatMap(explainRanking)
      .map(({ aheadBy, ...rest }) => ({ ...rest, ...definedFields({ aheadBy }) })),
    order: service.succession.map(node => ({
      node,
      ...definedFields({
        reason: node === service.owner ? ownerReason(service) : standbyProblem(service, node),
      }),
    })),
    announcements:
      status.services.find(each => serviceName(each) === serviceName(service))?.announcements ?? [],
    announced: [...confirmed, ...unconfirmed],
    silent: silentGroups(service),
  }
}
