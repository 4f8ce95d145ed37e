import type { JSX } from 'preact'
import type { NodeRow } from '../api.ts'
import { duration, megabytes, number, percent } from './format.ts'
import { byName } from './indexed-address.ts'
import { matching } from './search.ts'
import type { Store } from './store.ts'
import { type Column, type Sorting, Table } from './table.tsx'

const livenessLabels: Readonly<Record<NodeRow['liveness'], string>> = {
  alive: 'up',
  suspect: 'suspected',
  dead: 'down',
  left: 'left',
  absent: 'no speaker',
}

const ineligibleLabels: Readonly<Record<string, string>> = {
  nodeLabeledExcludeBalancers: 'excluded by label',
  nodeToBeDeleted: 'about to be deleted',
  nodeNetworkUnavailable: 'network unavailable',
  heldDown: 'in hold-down after rejoining',
}

/** The results of the health checks that fail on a node. */
const failingChecks = ({ obstacles = [] }: NodeRow): readonly string[] =>
  obstacles.flatMap(({ healthCheck }) => healthCheck ?? [])

type Order = (a: NodeRow, b: NodeRow) => number

const byNodeName: Order = (a, b) => byName(a.name, b.name)

/** Ascending. */
const orders: ReadonlyMap<string, Order> = new Map<string, Order>([
  ['liveness', (a, b) => byName(livenessLabels[a.liveness], livenessLabels[b.liveness])],
  ['owns', (a, b) => a.owns - b.owns],
  ['checks', (a, b) => failingChecks(a).length - failingChecks(b).length],
  ['health', (a, b) => (a.report?.health ?? -1) - (b.report?.health ?? -1)],
  ['load', (a, b) => (a.report?.load ?? -1) - (b.report?.load ?? -1)],
  ['cpu', (a, b) => (a.report?.cpu ?? -1) - (b.report?.cpu ?? -1)],
])

/** Returns the nodes that match the search, sorted. */
export function findNodes(
  nodes: readonly NodeRow[],
  search: string,
  { by, descending }: Sorting,
): readonly NodeRow[] {
  const order = orders.get(by) ?? byNodeName
  const found = matching(nodes, search, ({ name, address }) => [name, address])
  return [...found].sort((a, b) => (descending ? -1 : 1) * order(a, b) || byNodeName(a, b))
}

/** A horizontal bar, filled to the fraction `share`. */
function Bar({ share, label, tone }: { share: number; label: string; tone?: string }): JSX.Element {
  const width = `${Math.min(100, Math.max(share > 0 ? 2 : 0, share * 100))}%`
  return (
    <span class={`bar ${tone ?? ''}`} role="img" aria-label={label} title={label}>
      <span style={{ width }} />
    </span>
  )
}

function HealthChecks({ node }: { node: NodeRow }): JSX.Element {
  if (node.liveness !== 'alive') return <span class="quiet">–</span>
  const failing = failingChecks(node)
  if (failing.length === 0) return <span title="no health check is failing">ok</span>
  return (
    <span class="bad" title={failing.join(', ')}>
      failing
    </span>
  )
}

function GossipScore({ score }: { score: number | undefined }): JSX.Element {
  if (score === undefined) return <span class="quiet">–</span>
  if (score === 0) return <span title="gossip is healthy">0</span>
  return (
    <span class={score > 2 ? 'bad' : 'warn'} title="gossip is degraded; higher is worse">
      {score}
    </span>
  )
}

function notesOf({ unfit, obstacles = [], report, liveness }: NodeRow): string {
  const notes = [
    ...(unfit !== undefined && ineligibleLabels[unfit] !== undefined ? [ineligibleLabels[unfit]] : []),
    ...obstacles.filter(({ because }) => because !== unfit).map(({ message }) => message),
    ...(report && report.standing !== 'confirmed' ? [report.standing] : []),
    ...(report && report.configuration !== 'valid' ? [`configuration ${report.configuration}`] : []),
    ...(report?.failures ?? []),
    ...(!report && liveness === 'alive' ? ['no status report'] : []),
  ]
  return notes.join(', ')
}

export interface NodesProps {
  readonly store: Store
  readonly items: readonly NodeRow[]
  readonly sorting: Sorting
  readonly sort: (by: string) => void
  /** Shows the addresses of a node. */
  readonly find: (node: string) => void
}

/** All nodes with their state, addresses, health and load. */
export function NodesView({ store, items, sorting, sort, find }: NodesProps): JSX.Element {
  const now = store.now()
  const maxOwned = Math.max(1, ...(store.parts?.nodes ?? []).map(({ owns }) => owns))
  const localNode = store.parts?.seen.node
  const columns: readonly Column<NodeRow>[] = [
    {
      name: 'name',
      title: 'Node',
      sortable: true,
      cell: ({ name, address }) => (
        <>
          <button
            type="button"
            class="open"
            title={`Show the addresses of ${name}`}
            onClick={() => find(name)}
          >
            {name}
          </button>
          {name === localNode && <span class="tag">local</span>}
          {address !== undefined && (
            <span class="quiet under" title={address}>
              {' '}
              {address.replace(/:7946$/, '')}
            </span>
          )}
        </>
      ),
    },
    {
      name: 'liveness',
      title: 'State',
      sortable: true,
      cell: ({ liveness }) => (
        <span class={`state ${liveness}`}>
          <i aria-hidden="true" />
          {livenessLabels[liveness]}
        </span>
      ),
    },
    {
      name: 'owns',
      title: 'Addresses',
      sortable: true,
      cell: ({ owns }) => (
        <span class="figure">
          <Bar share={owns / maxOwned} label={`owns ${number(owns)}`} />
          {number(owns)}
        </span>
      ),
    },
    {
      name: 'checks',
      title: 'Health',
      label: 'Health checks',
      sortable: true,
      numeric: true,
      cell: node => <HealthChecks node={node} />,
    },
    {
      name: 'health',
      title: 'Gossip',
      label: 'Gossip health score; 0 is best',
      sortable: true,
      numeric: true,
      cell: ({ report }) => <GossipScore score={report?.health} />,
    },
    {
      name: 'load',
      title: 'Load',
      label: 'Load average of the host per CPU',
      sortable: true,
      numeric: true,
      cell: ({ report }) =>
        report ? (
          <span class={report.load > 1.5 ? 'warn' : ''}>{report.load.toFixed(2)}</span>
        ) : (
          <span class="quiet">–</span>
        ),
    },
    {
      name: 'cpu',
      title: 'CPU',
      label: 'CPU usage of the speaker',
      sortable: true,
      numeric: true,
      cell: ({ report }) => (report ? percent(report.cpu) : '–'),
    },
    {
      name: 'memory',
      title: 'Memory',
      numeric: true,
      cell: ({ report }) => (report ? megabytes(report.memory) : '–'),
    },
    {
      name: 'bgp',
      title: 'BGP',
      label: 'Established BGP sessions',
      numeric: true,
      cell: ({ report }) => {
        if (!report || report.sessions.length === 0) return <span class="quiet">–</span>
        const up = report.sessions.filter(({ state }) => state === 'Established').length
        return (
          <span class={up < report.sessions.length ? 'bad' : ''}>
            {up}/{report.sessions.length}
          </span>
        )
      },
    },
    {
      name: 'up',
      title: 'Uptime',
      numeric: true,
      cell: ({ report }) => (report ? duration(now - Date.parse(report.startedAt)) : '–'),
    },
    {
      name: 'remarks',
      title: 'Notes',
      cell: node => (
        <span class="quiet two-lines" title={notesOf(node)}>
          {notesOf(node)}
        </span>
      ),
    },
  ]
  return (
    <Table
      label="Nodes"
      kind={items.some(node => notesOf(node) !== '') ? 'nodes remarked' : 'nodes'}
      columns={columns}
      items={items}
      keyOf={({ name }) => name}
      textsOf={node => [node.name, node.address, node.liveness, notesOf(node)]}
      classOf={({ liveness }) => liveness}
      sorting={sorting}
      sort={sort}
      empty="No node matches."
    />
  )
}
