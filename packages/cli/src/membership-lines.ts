import type { SpeakerStatus } from '@carillon/core'
import { abbreviate } from './announcement-lines.ts'
import { type Printer, paint } from './terminal.ts'

type Membership = Pick<SpeakerStatus, 'node' | 'members' | 'unencrypted' | 'cutOff' | 'unanswered'>

/** The state of one member, and of several. */
const livenessTexts = {
  dead: ['is down', 'are down'],
  suspect: ['is not responding', 'are not responding'],
  left: ['has left the cluster', 'have left the cluster'],
} as const

/** A problem of the membership. */
export interface MembershipWarning {
  readonly kind: 'dead' | 'suspect' | 'noKey' | 'unanswered'
  /** The members that it concerns. */
  readonly nodes: readonly string[]
  readonly message: string
  readonly advice?: string
}

/** The members in one state, and a sentence about them. Undefined if there are none. */
function membersIn(
  state: keyof typeof livenessTexts,
  { members }: Membership,
): Pick<MembershipWarning, 'nodes' | 'message'> | undefined {
  const nodes = members.filter(({ liveness }) => liveness === state).map(({ name }) => name)
  if (nodes.length === 0) return undefined
  const [singular, plural] = livenessTexts[state]
  return { nodes, message: `${abbreviate(nodes, 8)} ${nodes.length === 1 ? singular : plural}` }
}

/** The members that have failed or cannot be reached, and a missing gossip key. */
export function* membershipWarnings(status: Membership): Iterable<MembershipWarning> {
  const { node, cutOff, unencrypted, unanswered } = status
  for (const kind of ['dead', 'suspect'] as const) {
    const found = membersIn(kind, status)
    if (!found) continue
    const message = cutOff
      ? `${node} is isolated: either it is cut off itself, or ${found.message}`
      : found.message
    yield { kind, nodes: found.nodes, message }
  }
  if (unencrypted)
    yield {
      kind: 'noKey',
      nodes: [],
      message: 'gossip has no key, so any host that reaches its port can take over addresses',
      advice:
        'use the same key on all nodes (on hosts keyFile or --gossip-key-file, in Kubernetes --ml-secret-key-path)',
    }
  if (unanswered)
    yield {
      kind: 'unanswered',
      nodes: [],
      message: `cannot reach the expected members at ${abbreviate(unanswered)}`,
      advice: '"carillon doctor" shows why',
    }
}

/** The warnings about the membership, and the members that have left. */
export function membershipLines(status: Membership, terminal: Printer): readonly string[] {
  const label = paint(terminal, 'yellow', 'warning')
  const warnings = Array.from(
    membershipWarnings(status),
    ({ message, advice }) => `${label}: ${message}${advice === undefined ? '' : `; ${advice}`}`,
  )
  // Leaving is planned.
  const left = membersIn('left', status)
  return left ? [...warnings, left.message] : warnings
}
