import type { JSX } from 'preact'
import type { SessionRow } from '../api.ts'
import { duration, number } from './format.ts'
import { matching } from './search.ts'
import type { Store } from './store.ts'
import { type Column, Table } from './table.tsx'

/** Returns the sessions that match the search. */
export function findSessions(sessions: readonly SessionRow[], search: string): readonly SessionRow[] {
  return matching(sessions, search, ({ node, peer, at }) => [node, peer, at])
}

function Routes({ routes }: Pick<SessionRow, 'routes'>): JSX.Element {
  const [desired, announced, pending, failed] = routes
  const unannounced = [
    ...(pending > 0 ? [`${pending} pending`] : []),
    ...(failed > 0 ? [`${failed} failed`] : []),
  ]
  return (
    <span class={announced < desired ? 'warn' : ''} title={unannounced.join(', ')}>
      {announced === desired ? number(announced) : `${number(announced)} of ${number(desired)}`}
    </span>
  )
}

/** The table of BGP sessions from all reporting nodes. Sessions with problems come first. */
export function SessionsView({ store, items }: { store: Store; items: readonly SessionRow[] }): JSX.Element {
  const now = store.now()
  const columns: readonly Column<SessionRow>[] = [
    {
      name: 'peer',
      title: 'Peer',
      cell: ({ peer, at }) => (
        <>
          {peer} <span class="quiet">{at}</span>
        </>
      ),
    },
    { name: 'node', title: 'Node', cell: ({ node }) => node },
    { name: 'as', title: 'AS', numeric: true, cell: ({ peerAs }) => peerAs ?? '–' },
    {
      name: 'phase',
      title: 'State',
      cell: ({ state }) => (
        <span class={`state ${state === 'Established' ? 'alive' : 'dead'}`}>
          <i aria-hidden="true" />
          {state}
        </span>
      ),
    },
    {
      name: 'since',
      title: 'Age',
      label: 'Time since the session went up or down',
      numeric: true,
      cell: ({ since }) => (
        <time dateTime={since} title={`since ${since}`}>
          {duration(now - Date.parse(since))}
        </time>
      ),
    },
    { name: 'routes', title: 'Routes', numeric: true, cell: ({ routes }) => <Routes routes={routes} /> },
    {
      name: 'bfd',
      title: 'BFD',
      cell: ({ bfd }) =>
        bfd === undefined ? (
          <span class="quiet">–</span>
        ) : (
          <span class={bfd === 'up' ? '' : 'bad'}>{bfd}</span>
        ),
    },
    {
      name: 'trouble',
      title: 'Problem',
      cell: ({ trouble }) => (
        <span class="two-lines" title={trouble}>
          {trouble}
        </span>
      ),
    },
  ]
  return (
    <Table
      label="BGP sessions"
      kind={items.some(({ trouble }) => trouble !== undefined) ? 'sessions troubled' : 'sessions'}
      columns={columns}
      items={items}
      keyOf={({ node, peer, at }) => `${node} ${peer} ${at}`}
      textsOf={({ peer, at, node, peerAs, state, trouble }) => [
        peer + at,
        node,
        peerAs?.toString(),
        state,
        trouble,
      ]}
      empty={
        (store.parts?.sessions.length ?? 0) > 0
          ? 'No session matches.'
          : 'No node has a BGP session. Create a BGPPeer and a BGPAdvertisement to use BGP.'
      }
    />
  )
}
