import type { ComponentChildren, JSX } from 'preact'
import type { Parts } from '../api.ts'
import { duration, number, plural, truncatedList, unitOf } from './format.ts'

function Tile({
  title,
  children,
  note,
  tone = '',
}: {
  title: string
  children: ComponentChildren
  note: ComponentChildren
  tone?: string
}): JSX.Element {
  return (
    <div class={`tile ${tone}`}>
      <dt>{title}</dt>
      <dd>
        <strong>{children}</strong>
        <span>{note}</span>
      </dd>
    </div>
  )
}

/** The worst verdict of any address, with its count. */
function verdictSummary({ verdicts = {} }: Parts['totals']): {
  readonly note: string
  readonly tone: string
} {
  const { down, degraded, unknown, noStandby } = verdicts
  if (down) return { note: `${number(down)} down`, tone: 'bad' }
  if (degraded) return { note: `${number(degraded)} degraded`, tone: 'warn' }
  if (unknown) return { note: `${number(unknown)} unknown`, tone: 'warn' }
  return { note: noStandby ? `${number(noStandby)} without standby` : 'all serving', tone: '' }
}

/** The states of a node other than `alive`, worst first. */
const nodeProblems = [
  ['dead', 'down', 'bad'],
  ['suspect', 'not responding', 'warn'],
  ['absent', 'without speaker', 'warn'],
  ['left', 'left', 'warn'],
] as const

/** The worst state of any node, with its count. */
function nodeSummary(nodes: Parts['nodes']): { readonly note: string; readonly tone: string } {
  for (const [state, label, tone] of nodeProblems) {
    const count = nodes.filter(({ liveness }) => liveness === state).length
    if (count > 0) return { note: `${number(count)} ${label}`, tone }
  }
  return { note: 'all up', tone: '' }
}

/** The tiles that summarize the state of the cluster. */
export function Summary({ parts, now }: { parts: Parts; now: number }): JSX.Element {
  const { totals, nodes, sessions, pools } = parts
  const alive = nodes.filter(({ liveness }) => liveness === 'alive').length
  const up = sessions.filter(({ state }) => state === 'Established').length
  const moved = totals.lastMove
  const addresses = verdictSummary(totals)
  const free = pools.reduce((sum, pool) => sum + pool.availableIPv4, 0)
  return (
    <dl class="summary">
      <Tile title="Addresses" {...addresses}>
        {number(totals.addresses)}
      </Tile>
      {!totals.areGenerated && (
        <Tile
          title="Services"
          tone={totals.pending > 0 ? 'warn' : ''}
          note={totals.pending > 0 ? `${number(totals.pending)} pending` : 'all assigned'}
        >
          {number(totals.services)}
        </Tile>
      )}
      <Tile title="Nodes" {...nodeSummary(nodes)}>
        {number(alive)}
        {alive < nodes.length && <small> of {number(nodes.length)}</small>}
      </Tile>
      {sessions.length > 0 && (
        <Tile
          title="BGP sessions"
          tone={up < sessions.length ? 'bad' : ''}
          note={up < sessions.length ? `${number(sessions.length - up)} down` : 'all up'}
        >
          {number(up)}
          {up < sessions.length && <small> of {number(sessions.length)}</small>}
        </Tile>
      )}
      {sessions.length === 0 && !totals.areGenerated && (
        <Tile title="Free addresses" note={`IPv4, in ${plural(pools.length, 'pool')}`}>
          {number(free)}
        </Tile>
      )}
      <Tile
        title="Last move"
        note={
          moved === undefined
            ? 'since this speaker started'
            : `${plural(moved.count, unitOf(totals))} from ${truncatedList(moved.from, 2)}`
        }
      >
        {moved === undefined ? 'none' : `${duration(now - Date.parse(moved.at))} ago`}
      </Tile>
    </dl>
  )
}
