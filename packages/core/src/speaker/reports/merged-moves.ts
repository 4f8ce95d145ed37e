import type { SpeakerEvent } from '../speaker-event.ts'

/** Moves this far apart can belong to one failover. */
const sameFailoverMs = 100

/** The number of Services that a merged event lists. */
const maxServices = 10

function merged(moves: readonly [SpeakerEvent, ...SpeakerEvent[]]): SpeakerEvent {
  const [{ address: _address, to: _to, syncGroup: _syncGroup, ...first }] = moves
  const counts = new Map<string | undefined, number>()
  for (const { to } of moves) counts.set(to, (counts.get(to) ?? 0) + 1)
  const owners = [...counts].sort(([, a], [, b]) => b - a)
  const listed = owners
    .slice(0, 4)
    .map(([to = 'nobody', count]) => (owners.length > 1 ? `${to} (${count})` : to))
  const more = owners.length > listed.length ? ` and ${owners.length - listed.length} more nodes` : ''
  const [[to] = []] = owners
  return {
    ...first,
    message: `${moves.length} VIPs: ${first.from ?? 'nobody'} -> ${listed.join(', ')}${more}`,
    count: moves.length,
    services: moves.slice(0, maxServices).flatMap(({ services = [] }) => services),
    ...(owners.length === 1 && to !== undefined && { to }),
  }
}

/** Replaces the `ownerChanged` events of one failover with a single event, if there are more than `limit`. The order stays. */
export function mergeMoves(events: readonly SpeakerEvent[], limit: number): readonly SpeakerEvent[] {
  const groups: [SpeakerEvent, ...SpeakerEvent[]][] = []
  const open = new Map<string, [SpeakerEvent, ...SpeakerEvent[]]>()
  for (const event of events) {
    const { type, at, from, because, failure, count } = event
    const cause = `${from} ${because} ${failure}`
    const isMove = type === 'ownerChanged' && count === undefined
    const group = isMove ? open.get(cause) : undefined
    if (group && (at === group[0].at || Date.parse(at) - Date.parse(group[0].at) <= sameFailoverMs)) {
      group.push(event)
      continue
    }
    const started: [SpeakerEvent] = [event]
    groups.push(started)
    if (isMove) open.set(cause, started)
  }
  return groups.flatMap(group => (group.length > limit ? merged(group) : group))
}
