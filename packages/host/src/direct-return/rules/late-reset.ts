import { connectionLabel } from '../buckets/own-bucket-claims.ts'
import { type Chain, type FamilySyntax, flowOf } from './syntax.ts'

/**
 * A reset is final, and no node can prove that its peers lack a connection. So a node drops a segment of an
 * unknown connection, and resets only if the client still repeats that segment this much later. A slow node may
 * need two updates of 5 s to catch up: the running one, and the next.
 */
const resetDelaySeconds = 10

/** Longer than the 75 s between the keepalive probes of an idle client. */
const memorySeconds = 90

/** The mark is a hash of both sequence numbers, so a connection that has made progress starts its delay anew. */
const segmentOf = (ip: string): string => `${flowOf(ip)} . meta mark`

/** The names and specifications of the sets. */
export function lateResetSets({ type }: FamilySyntax): readonly (readonly [name: string, spec: string])[] {
  const segments = `type ${type} . inet_service . ${type} . mark; flags dynamic, timeout; size 65535;`
  return [
    ['dropped', `${segments} timeout ${memorySeconds}s;`],
    ['dropped-lately', `${segments} timeout ${resetDelaySeconds}s;`],
  ]
}

/** Matches a segment whose delay has passed. It must have been through the chain `remember`. */
export const isOverdue = ({ ip }: FamilySyntax): string =>
  `${segmentOf(ip)} @dropped ${segmentOf(ip)} != @dropped-lately`

export function lateResetChains({ ip }: FamilySyntax): readonly Chain[] {
  const segment = segmentOf(ip)
  const remember = [
    `meta mark set jhash @th,32,32 . @th,64,32 mod ${2 ** 31} seed 1`,
    // A full set ends the rule. In this order, no segment enters `dropped` without a whole delay.
    `${segment} != @dropped update @dropped-lately { ${segment} } add @dropped { ${segment} }`,
  ]
  const reset = `meta mark set 0 ct label set ${connectionLabel} meta l4proto tcp reject with tcp reset`
  return [
    { table: ip, name: 'remember', rules: remember },
    { table: ip, name: 'send-reset', rules: [reset] },
  ]
}
