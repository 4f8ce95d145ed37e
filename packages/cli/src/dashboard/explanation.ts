import type { SpeakerStatus } from '@carillon/core'
import { explain, type Placement, type Plan, type SilenceReason } from '@carillon/model'
import { explainRanking, isHostVip, rewordedReason } from '@carillon/model/unstable'
import { definedFields } from '@carillon/runtime/unstable'
import type { AddressRow, ExplanationResponse, NotAnnouncedReason } from '@carillon/web'
import { listedReasons } from '../host/reasons.ts'

/** Maximum length of a failover order, including the owner. */
const maxSuccession = 4

const placementOf = (plan: Plan, service: string, address: string): Placement | undefined =>
  plan.services.get(service)?.placements.find(({ addresses }) => addresses.includes(address))

/** The failover order of each address; addresses without an election are omitted. */
export function successions(
  plan: Plan,
  addresses: readonly string[],
): Readonly<Record<string, readonly string[]>> {
  return Object.fromEntries(
    addresses.flatMap(address => {
      const { decidedBy } = plan.addresses.get(address) ?? {}
      const line = decidedBy === undefined ? [] : (placementOf(plan, decidedBy, address)?.succession() ?? [])
      return line.length === 0 ? [] : [[address, line.slice(0, maxSuccession)]]
    }),
  )
}

/** Explains one address; undefined if it is not assigned. Omits witnesses, which are never candidates. */
export function explanation(
  plan: Plan,
  address: string,
  row: AddressRow,
  { services }: Pick<SpeakerStatus, 'services'>,
): ExplanationResponse | undefined {
  const planned = plan.addresses.get(address)
  const key = planned?.decidedBy ?? planned?.services[0]
  const service = key === undefined ? undefined : plan.services.get(key)
  const explained = key === undefined ? undefined : explain(plan, key)
  if (!service || !explained) return undefined
  const witnesses = new Set(services[0]?.silent.filter(({ isWitness }) => isWitness).map(({ node }) => node))
  const rewording = isHostVip(service) ? listedReasons : {}
  const silent = new Map<string, NotAnnouncedReason & { readonly nodes: string[] }>()
  for (const { protocol, node, verdict } of explained.nodes) {
    if (verdict.speak || witnesses.has(node)) continue
    const { because }: { because: SilenceReason } = verdict
    const meaning = rewordedReason(rewording, because, protocol)
    const group = silent.get(`${protocol} ${because}`)
    if (group) group.nodes.push(node)
    else silent.set(`${protocol} ${because}`, { protocol, nodes: [node], because, ...meaning })
  }
  return {
    address,
    row,
    ...(planned?.decidedBy === undefined ? {} : { decidedBy: planned.decidedBy }),
    candidates: explainRanking(placementOf(plan, service.key, address)?.standings() ?? []).map(
      ({ node, score, digest, aheadBy }) => ({ node, score, digest, ...definedFields({ aheadBy }) }),
    ),
    announcements: service.announcements,
    silent: [...silent.values()],
  }
}
