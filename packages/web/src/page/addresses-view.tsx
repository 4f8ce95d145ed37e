import type { JSX } from 'preact'
import { useMemo } from 'preact/hooks'
import type { AddressHolders, AddressRow } from '../api.ts'
import { duration, truncatedList } from './format.ts'
import type { HoldersCache } from './holders-cache.ts'
import { holderOf, type IndexedAddress, isHostVip, sortAddresses } from './indexed-address.ts'
import { matcherOf } from './search.ts'
import type { Store } from './store.ts'
import { type Column, type Sorting, Table } from './table.tsx'
import { VerdictLabel } from './verdict-label.tsx'

export interface AddressesProps {
  readonly store: Store
  readonly holders: HoldersCache
  /** The search term, in lower case. */
  readonly search: string
  readonly sorting: Sorting
  readonly selected: string | undefined
  readonly sort: (by: string) => void
  readonly open: (address: string) => void
  /** Shows the addresses of a node. */
  readonly find: (node: string) => void
}

/** How long a row is highlighted after a move, in milliseconds. */
const highlightMs = 8000

/** Returns the addresses that match the search, sorted. */
export function useAddresses(
  store: Store,
  search: string,
  { by, descending }: Sorting,
): readonly IndexedAddress[] {
  const { version } = store
  // The store mutates the map in place, so the memo depends on `version`.
  const sorted = useMemo(
    () => sortAddresses(store.addresses.values(), by, descending),
    [store, version, by, descending],
  )
  return useMemo(() => {
    if (search === '') return sorted
    const matches = matcherOf(search)
    return sorted.filter(({ fields }) => matches(fields))
  }, [sorted, search])
}

/** Renders `namespace/name` with the namespace dimmed. In a narrow column, the name moves to a second line. */
function ServiceName({ of }: { of: string }): JSX.Element {
  const [namespace, name] = of.split('/')
  return (
    <span class="service-name" title={of}>
      <span class="name-part quiet">{namespace}/</span>
      <span class="name-part">{name}</span>
    </span>
  )
}

const routingText = (nodes: readonly string[]): string => `${truncatedList(nodes, 2)} (BGP)`

interface HoldersProps {
  readonly row: AddressRow
  /** Undefined until they have been fetched. */
  readonly holders: AddressHolders | undefined
}

function Owner({ row, holders, find }: HoldersProps & Pick<AddressesProps, 'find'>): JSX.Element {
  const owner = holderOf(row)
  if (owner !== undefined)
    return (
      <button
        type="button"
        class="plain"
        title={`Show the addresses of ${owner}`}
        onClick={() => find(owner)}
      >
        {owner}
      </button>
    )
  // The nodes of the verdict are a good guess at the width that the column will need.
  if (!holders) return <span class="two-lines reserved">{routingText(row.verdict?.nodes ?? [])}</span>
  if (holders.routing.length === 0) return <span class="bad">none</span>
  return (
    <span class="quiet two-lines" title={holders.routing.join(', ')}>
      {routingText(holders.routing)}
    </span>
  )
}

function Standby({ row, holders }: HoldersProps): JSX.Element {
  if (row.owner === undefined) return <span class="quiet absent">–</span>
  if (!holders) return <span class="quiet">…</span>
  const { standby, standbyProblem } = holders
  if (standby === undefined) return <span class="quiet">none</span>
  if (standbyProblem === undefined) return <>{standby}</>
  return (
    <span class="bad" title={`${standby} ${standbyProblem}`}>
      {standby} (degraded)
    </span>
  )
}

/** The table of addresses, with the owner and the standby node of each. */
export function AddressesView(
  props: AddressesProps & { readonly items: readonly IndexedAddress[] },
): JSX.Element {
  const { store, holders, items, sorting, sort, selected, open, find, search } = props
  const now = store.now()
  const plan = store.parts?.seen.plan ?? 0
  const columns: readonly Column<IndexedAddress>[] = [
    {
      name: 'address',
      title: 'Address',
      sortable: true,
      cell: ({ row }) => (
        <button
          type="button"
          class="open"
          aria-pressed={row.address === selected}
          onClick={() => open(row.address)}
        >
          {row.address}
        </button>
      ),
    },
    {
      name: 'service',
      title: 'Service',
      sortable: true,
      cell: ({ row }) =>
        isHostVip(row) ? (
          <span class="quiet absent">–</span>
        ) : (
          <>
            <ServiceName of={row.services[0] ?? ''} />
            {row.services.length > 1 && (
              <span class="quiet" title={row.services.join(', ')}>
                {` +${row.services.length - 1}`}
              </span>
            )}
          </>
        ),
    },
    { name: 'verdict', title: 'Verdict', sortable: true, cell: ({ row }) => <VerdictLabel {...row} /> },
    { name: 'pool', title: 'Pool', sortable: true, cell: ({ row }) => row.pool },
    { name: 'interfaces', title: 'Interface', cell: ({ row }) => row.interfaces ?? '' },
    {
      name: 'group',
      title: 'Sync group',
      cell: ({ row }) => row.syncGroup ?? <span class="quiet absent">–</span>,
    },
    {
      name: 'owner',
      title: 'Owner',
      sortable: true,
      cell: ({ row }) => <Owner row={row} holders={holders.of(row.address)} find={find} />,
    },
    {
      name: 'since',
      title: 'Held for',
      sortable: true,
      numeric: true,
      cell: ({ row }) =>
        row.since === undefined || row.leftTo !== undefined ? (
          <span class="quiet absent">–</span>
        ) : (
          <time dateTime={row.since} title={row.longer ? `since before ${row.since}` : `since ${row.since}`}>
            {row.longer && <span class="quiet">≥ </span>}
            {duration(now - Date.parse(row.since))}
          </time>
        ),
    },
    {
      name: 'next',
      title: 'Standby',
      asWideAs: 'owner',
      cell: ({ row }) => <Standby row={row} holders={holders.of(row.address)} />,
    },
    {
      name: 'by',
      title: 'Protocol',
      cell: ({ row }) => (
        <span class="quiet">
          {row.protocols
            .map(protocol => (protocol === 'bgp' ? 'BGP' : row.address.includes(':') ? 'NDP' : 'ARP'))
            .reverse()
            .join(' + ')}
        </span>
      ),
    },
  ]
  const isGenerated = items.length > 0 && items.every(({ row }) => isHostVip(row))
  const hidden = [
    ...(isGenerated ? ['service', 'pool'] : ['interfaces']),
    ...(items.some(({ row }) => row.syncGroup) ? [] : ['group']),
  ]
  return (
    <Table
      label="Addresses"
      kind="addresses"
      columns={columns.filter(({ name }) => !hidden.includes(name))}
      items={items}
      keyOf={({ row }) => row.address}
      textsOf={({ row }) => [
        row.address,
        row.services[0],
        row.verdict?.state,
        row.pool,
        row.interfaces,
        row.syncGroup,
        holderOf(row),
        row.owner === undefined ? truncatedList(row.verdict?.nodes ?? [], 2) : undefined,
      ]}
      classOf={({ row, movedAt }) =>
        [
          row.address === selected ? 'selected' : '',
          movedAt !== undefined && Date.now() - movedAt < highlightMs ? 'fresh' : '',
        ].join(' ')
      }
      sorting={sorting}
      sort={sort}
      onVisible={visible =>
        holders.request(
          visible.map(({ row }) => row),
          plan,
        )
      }
      empty={
        store.loading
          ? 'Loading addresses…'
          : search === ''
            ? 'No Service has an address yet. Create an IPAddressPool and a Service of type LoadBalancer; allocation errors appear under "Needs attention".'
            : 'No address, Service, pool or owner matches.'
      }
    />
  )
}
