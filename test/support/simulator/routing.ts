import type { MemoryMachine } from '@carillon/core/testing'
import { extraVip, routedVip, type Scenario } from './scenario.ts'
import { defaultHoldTimeMs, routerAs } from './site/router.ts'
import type { Segment } from './site/site.ts'

/** The restart time that a speaker advertises. */
export const restartTimeMs = 120_000

/** The time for a healthy node to get its route. It allows for the back-off between connection attempts, and for flap damping. */
export const reconnectMs = 30_000

/** A host may keep a VIP this much longer than a router could keep its route. */
export const expiryMarginMs = 10_000

/** The shortest hold time that BGP allows. */
const minHoldTimeMs = 3000

/** The AS of the nodes. */
export const nodeAsOf = ({ ibgp }: Scenario): number => (ibgp ? routerAs : routerAs + 1)

/** The VIPs that the nodes announce by BGP throughout a run. */
export function routedVipsOf({ bgp, bothProtocols, vips }: Scenario): readonly string[] {
  if (!bgp) return []
  return bothProtocols ? [routedVip, ...vips.slice(-1)] : [routedVip]
}

/** Whether the nodes announce a VIP by BGP while it is listed. */
export function isRouted(scenario: Scenario, address: string): boolean {
  return address === extraVip ? scenario.bgp === true : routedVipsOf(scenario).includes(address)
}

/** The longest time for which the router keeps the routes of a silent speaker. */
export function retentionMs({
  holdTimeMs = defaultHoldTimeMs,
  stallTimeoutMs,
  gracefulRestart,
}: Scenario): number {
  // With a stall timeout, the speaker proposes a hold time that is no longer.
  const proposedMs = stallTimeoutMs ? Math.max(minHoldTimeMs, stallTimeoutMs) : holdTimeMs
  return Math.min(holdTimeMs, proposedMs) + (gracefulRestart ? restartTimeMs : 0)
}

/** The segment of the router, and of the clients behind it. */
export const routedSegmentOf = ({ management }: Scenario): Segment => (management ? 'wan' : 'lan')

/** The address of a machine in its BGP session. */
export function sessionAddressOf(scenario: Scenario, { host }: MemoryMachine): string {
  const link = host.interfaces().find(({ segment }) => segment === routedSegmentOf(scenario))
  return link?.addresses[0]?.address ?? ''
}

export const hasSingleOwner = (scenario: Scenario, address: string): boolean =>
  scenario.singleOwner === true && address === routedVipsOf(scenario).at(-1)
