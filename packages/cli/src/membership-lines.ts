import type { SpeakerStatus } from '@carillon/core'
import { abbreviate } from './announcement-lines.ts'
import { type Printer, paint } from './terminal.ts'

/** The state of one member, and of several. */
const livenessTexts = [
  ['dead', 'is down', 'are down'],
  ['suspect', 'is not responding', 'are not responding'],
  ['left', 'has left the cluster', 'have left the cluster'],
] as const

/** Names the members that are not alive, and warns if gossip has no key. */
export function membershipLines(
  { node, members, unencrypted, cutOff }: SpeakerStatus,
  terminal: Printer,
): readonly string[] {
  const warning = paint(terminal, 'yellow', 'warning')
  const lines = livenessTexts.flatMap(([state, singular, plural]) => {
    const names = members.filter(({ liveness }) => liveness === state).map(({ name }) => name)
    if (names.length === 0) return []
    const text = `${abbreviate(names, 8)} ${names.length === 1 ? singular : plural}`
    // Leaving is planned.
    if (state === 'left') return text
    return cutOff
      ? `${warning}: ${node} is isolated: either it is cut off itself, or ${text}`
      : `${warning}: ${text}`
  })
  const noKey =
    'gossip has no key, so any host that reaches its port can take over addresses; use the same key on all nodes (on hosts keyFile or --gossip-key-file, in Kubernetes --ml-secret-key-path)'
  return unencrypted ? [...lines, `${warning}: ${noKey}`] : lines
}
