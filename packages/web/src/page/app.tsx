import type { ComponentChildren, JSX } from 'preact'
import { useEffect, useMemo, useRef, useState } from 'preact/hooks'
import type { Alert } from '../api.ts'
import { AddressesView, useAddresses } from './addresses-view.tsx'
import { AlertList, findAlerts } from './alert-list.tsx'
import { Details } from './details.tsx'
import type { FailoverOrderCache } from './failover-order-cache.ts'
import { duration, number, timeOfDay, unitOf } from './format.ts'
import { LiveRegion } from './live-region.tsx'
import { findNodes, NodesView } from './nodes-view.tsx'
import { findPools, PoolsView } from './pools-view.tsx'
import { findSessions, SessionsView } from './sessions-view.tsx'
import type { Store } from './store.ts'
import { Summary } from './summary.tsx'
import { type Sorting, sortedBy } from './table.tsx'
import { applyTheme, nextTheme, storedTheme } from './theme.ts'
import { findEntries, TimelineList } from './timeline-list.tsx'
import { useStore } from './use-store.ts'

const views = ['addresses', 'nodes', 'bgp', 'pools'] as const
type View = (typeof views)[number]

const titles: Readonly<Record<View, string>> = {
  addresses: 'Addresses',
  nodes: 'Nodes',
  bgp: 'BGP',
  pools: 'Pools',
}

/** Interval at which displayed durations are re-rendered, in milliseconds. */
const refreshMs = 2000

const viewOf = (hash: string): View => views.find(view => `#${view}` === hash) ?? 'addresses'

function useView(): View {
  const [view, setView] = useState(() => viewOf(location.hash))
  useEffect(() => {
    const onHashChange = (): void => setView(viewOf(location.hash))
    addEventListener('hashchange', onHashChange)
    return () => removeEventListener('hashchange', onHashChange)
  }, [])
  return view
}

function useRefresh(): void {
  const [, setTick] = useState(0)
  useEffect(() => {
    const timer = setInterval(() => setTick(count => count + 1), refreshMs)
    return () => clearInterval(timer)
  }, [])
}

function ConnectionState({ store }: { store: Store }): JSX.Element {
  const { connection } = store
  const labels = { connecting: 'connecting', live: 'live', lost: 'connection lost' }
  return (
    <span class={`connection ${connection.state}`}>
      <i aria-hidden="true" />
      {labels[connection.state]}
    </span>
  )
}

function ThemeButton(): JSX.Element {
  const [theme, setTheme] = useState(storedTheme)
  const labels = { system: 'auto', light: 'light', dark: 'dark' }
  return (
    <button
      type="button"
      class="theme"
      aria-label={`Theme: ${labels[theme]}`}
      onClick={() => {
        const next = nextTheme(theme)
        applyTheme(next)
        setTheme(next)
      }}
    >
      <span class="word">Theme: </span>
      {labels[theme]}
    </button>
  )
}

function Banner({ store }: { store: Store }): JSX.Element | null {
  const { connection, parts } = store
  if (connection.state !== 'lost' || parts === undefined) return null
  const at = new Date(connection.at).toISOString()
  return (
    <div class="banner">
      <b>Not up to date.</b> The connection to {parts.seen.node} was lost at{' '}
      <time dateTime={at}>{timeOfDay(at, Date.now())}</time>, {duration(Date.now() - connection.at)} ago.
      Showing the last known state; reconnecting.
    </div>
  )
}

/** Skip link to the alert list. Visible on narrow screens, where the list is far below; otherwise only on keyboard focus. */
function AlertsButton({ items }: { items: readonly Alert[] }): JSX.Element | null {
  if (items.length === 0) return null
  const tone = items.some(({ severity }) => severity === 'error') ? 'bad' : 'warn'
  return (
    <button
      type="button"
      class={`jump ${tone}`}
      onClick={() => document.getElementById('attention-title')?.focus()}
    >
      {number(items.length)} {items.length === 1 ? 'problem needs' : 'problems need'} attention
    </button>
  )
}

function Tabs({
  view,
  counts,
  hasPools,
}: {
  hasPools: boolean
  view: View
  counts: Readonly<Record<View, ComponentChildren>>
}): JSX.Element {
  return (
    <nav aria-label="Views">
      {views
        .filter(tab => hasPools || tab !== 'pools')
        .map(tab => (
          <a key={tab} href={`#${tab}`} aria-current={tab === view ? 'page' : undefined}>
            {titles[tab]} <span class="count">{counts[tab]}</span>
          </a>
        ))}
    </nav>
  )
}

/** The root component of the dashboard. */
export function App({
  store,
  failoverOrders,
}: {
  store: Store
  failoverOrders: FailoverOrderCache
}): JSX.Element {
  useStore(store)
  useRefresh()
  const view = useView()
  const [text, setText] = useState('')
  const [addressSorting, sortAddresses] = useState<Sorting>({ by: 'address', descending: false })
  const [nodeSorting, sortNodes] = useState<Sorting>({ by: 'name', descending: false })
  const [selected, select] = useState<string | undefined>(undefined)
  const searchInput = useRef<HTMLInputElement>(null)
  const opener = useRef<Element | null>(null)
  const search = text.trim().toLowerCase()
  const { parts } = store
  const addresses = useAddresses(store, search, addressSorting)
  const nodes = useMemo(
    () => findNodes(parts?.nodes ?? [], search, nodeSorting),
    [parts?.nodes, search, nodeSorting],
  )
  const sessions = useMemo(() => findSessions(parts?.sessions ?? [], search), [parts?.sessions, search])
  const pools = useMemo(() => findPools(parts?.pools ?? [], search), [parts?.pools, search])
  const timeline = useMemo(() => findEntries(parts?.timeline ?? [], search), [parts?.timeline, search])

  const alerts = useMemo(() => findAlerts(parts?.attention ?? [], search), [parts?.attention, search])

  const close = (): void => {
    select(undefined)
    if (opener.current instanceof HTMLElement && opener.current.isConnected) opener.current.focus()
  }
  const open = (address: string): void => {
    opener.current = document.activeElement
    select(address)
  }
  const find = (term: string): void => {
    setText(term)
    location.hash = '#addresses'
  }

  useEffect(() => {
    const onKeyDown = (event: KeyboardEvent): void => {
      const typing = event.target instanceof HTMLInputElement
      if (event.key === '/' && !typing && !event.ctrlKey && !event.metaKey && !event.altKey) {
        event.preventDefault()
        searchInput.current?.focus()
        searchInput.current?.select()
      } else if (event.key === 'Escape') {
        if (typing) setText('')
        else if (selected !== undefined) close()
      }
    }
    addEventListener('keydown', onKeyDown)
    return () => removeEventListener('keydown', onKeyDown)
  }, [selected])

  const counts: Readonly<Record<View, string>> = {
    addresses: number(addresses.length),
    nodes: number(nodes.length),
    bgp: number(sessions.length),
    pools: number(pools.length),
  }
  const stale = store.connection.state === 'lost'
  return (
    <div class={`app${stale ? ' stale' : ''}`}>
      <header class="top">
        <h1>
          <img src="icon.svg" alt="" width="26" height="26" /> Carillon
        </h1>
        {parts && (
          <p class="seen">
            view from <b>{parts.seen.node}</b> <span class="quiet">{parts.seen.version}</span>
          </p>
        )}
        <search>
          <input
            ref={searchInput}
            type="search"
            aria-label="Search by address, Service, pool or node"
            placeholder="Address, Service, pool or node"
            aria-keyshortcuts="/"
            autocomplete="off"
            spellcheck={false}
            value={text}
            onInput={({ currentTarget }) => setText(currentTarget.value)}
          />
        </search>
        <ConnectionState store={store} />
        <ThemeButton />
      </header>
      <LiveRegion store={store} />
      <Banner store={store} />
      {parts ? (
        <>
          <section aria-label="Summary">
            <Summary parts={parts} now={store.now()} />
            <AlertsButton items={alerts} />
          </section>
          <div class="body">
            <main>
              <Tabs view={view} counts={counts} hasPools={!parts.totals.areGenerated} />
              {view === 'addresses' && (
                <AddressesView
                  store={store}
                  failoverOrders={failoverOrders}
                  items={addresses}
                  search={search}
                  sorting={addressSorting}
                  sort={by => sortAddresses(sortedBy(by, addressSorting))}
                  selected={selected}
                  open={open}
                  find={find}
                />
              )}
              {view === 'nodes' && (
                <NodesView
                  store={store}
                  items={nodes}
                  sorting={nodeSorting}
                  sort={by => sortNodes(sortedBy(by, nodeSorting))}
                  find={find}
                />
              )}
              {view === 'bgp' && <SessionsView store={store} items={sessions} />}
              {view === 'pools' && <PoolsView store={store} items={pools} />}
            </main>
            <aside aria-label="Details, alerts and events">
              {selected !== undefined && <Details store={store} address={selected} close={close} />}
              <AlertList items={alerts} searching={search !== ''} find={find} />
              <TimelineList items={timeline} unit={unitOf(parts.totals)} now={store.now()} />
            </aside>
          </div>
        </>
      ) : (
        <p class="waiting">{stale ? 'The speaker is unreachable.' : 'Loading the cluster state…'}</p>
      )}
    </div>
  )
}
