import type { Messages } from '@carillon/core/unstable'
import { explain, type Plan, type Protocol, type SilenceReason } from '@carillon/model'
import type { AddressState } from './states/address-state.ts'

/** Whether a node announces an address by one protocol, and the reason if it does not. */
export interface NodeVerdict {
  readonly node: string
  readonly protocol: Protocol
  readonly announces: boolean
  /** A stable code, as in `carillon explain`. */
  readonly reason?: SilenceReason
  readonly message?: string
}

/** The result of the election for an address, as this node sees it. */
export interface AddressExplanation {
  /** The node that answers ARP or NDP. Undefined if no node is eligible, or if the address uses only BGP. */
  readonly owner: string | undefined
  /** The eligible nodes in failover order, starting with the owner. */
  readonly failoverOrder: readonly string[]
  readonly nodes: readonly NodeVerdict[]
  /** Why the address has the state `failed`, for example because it belongs to a node. */
  readonly problem?: string
}

export function explainAddress(
  plan: Plan,
  service: string,
  messages: Messages,
  state: AddressState | undefined,
): AddressExplanation | undefined {
  const explanation = explain(plan, service)
  if (!explanation) return undefined
  const nodes = explanation.nodes.map(({ node, protocol, verdict }): NodeVerdict => {
    if (verdict.speak && state?.reason === 'AnnouncementFailed' && (state.owner ?? node) === node)
      return { node, protocol, announces: false, reason: 'cannotAnnounce', message: state.message }
    if (verdict.speak) return { node, protocol, announces: true }
    const message = messages.reason(verdict.because, protocol).sentence
    return { node, protocol, announces: false, reason: verdict.because, message }
  })
  return {
    owner: plan.services.get(service)?.owner,
    failoverOrder: plan.services.get(service)?.succession() ?? [],
    nodes,
    ...(explanation.reason && { problem: explanation.reason.message }),
    ...(state?.state === 'failed' && { problem: state.message }),
  }
}
