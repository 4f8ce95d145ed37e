import type { ComponentChildren, JSX } from 'preact'
import { useEffect, useMemo, useRef, useState } from 'preact/hooks'
import type { Alert } from '../api.ts'
import { AddressesView, useAddresses } from './addresses-view.tsx'
import { AlertList, findAlerts } from './alert-list.tsx'
import { Details } from './details.tsx'
import { duration, number, timeOfDay, unitOf } from './format.ts'
import type { HoldersCache } from './holders-cache.ts'
import { LiveRegion } from './live-region.tsx'
import { findNodes, NodesView } from './nodes-view.tsx'
import { findPools, PoolsView } from './pools-view.tsx'
import { exactly } from './search.ts'
import { findSessions, SessionsView } from './sessions-view.tsx'
import type { Store } from './store.ts'
import { Summary } from './summary.tsx'
import { sortedBy } from './table.tsx'
import { applyTheme, nextTheme, storedTheme } from './theme.ts'
import { TimelineList } from './timeline-list.tsx'
import { useStore } from './use-store.ts'
import { formatViewState, useViewState, type View, type ViewState, views } from './view-state.ts'

const titles: Readonly<Record<View, string>> = {
  addresses: 'Addresses',
  nodes: 'Nodes',
  bgp: 'BGP',
  pools: 'Pools',
}

/** Interval at which displayed durations are re-rendered, in milliseconds. */
const refreshMs = 2000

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
      <b>Not up to date.</b> The last update from {parts.seen.node} arrived at{' '}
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
  state,
  counts,
  hasPools,
}: {
  hasPools: boolean
  state: ViewState
  counts: Readonly<Record<View, ComponentChildren>>
}): JSX.Element {
  return (
    <nav aria-label="Views">
      {views
        .filter(tab => hasPools || tab !== 'pools')
        .map(tab => (
          <a
            key={tab}
            href={formatViewState({ ...state, view: tab })}
            aria-current={tab === state.view ? 'page' : undefined}
          >
            {titles[tab]} <span class="count">{counts[tab]}</span>
          </a>
        ))}
    </nav>
  )
}

/** The root component of the dashboard. */
export function App({ store, holders }: { store: Store; holders: HoldersCache }): JSX.Element {
  useStore(store)
  useRefresh()
  const [state, navigate] = useViewState()
  const { view, search: text, open: selected, addressSorting, nodeSorting } = state
  const searchInput = useRef<HTMLInputElement>(null)
  const opener = useRef<Element | null>(null)
  const search = text.trim().toLowerCase()
  const { parts } = store
  const addresses = useAddresses(store, search, addressSorting)
  const nodes = useMemo(
    () => findNodes(parts?.nodes ?? [], search, nodeSorting),
    [parts?.nodes, search, nodeSorting.by, nodeSorting.descending],
  )
  const sessions = useMemo(() => findSessions(parts?.sessions ?? [], search), [parts?.sessions, search])
  const pools = useMemo(() => findPools(parts?.pools ?? [], search), [parts?.pools, search])
  const alerts = useMemo(() => findAlerts(parts?.attention ?? [], search), [parts?.attention, search])

  const close = (): void => {
    navigate({ open: undefined })
    if (opener.current instanceof HTMLElement && opener.current.isConnected) opener.current.focus()
  }
  const open = (address: string): void => {
    opener.current = document.activeElement
    navigate({ open: address })
  }
  const showAddressesOf = (node: string): void => navigate({ view: 'addresses', search: exactly(node) })
  const showSubjectOf = ({ view, search = '' }: Alert): void =>
    navigate({ view: view ?? 'addresses', search })

  useEffect(() => {
    const onKeyDown = (event: KeyboardEvent): void => {
      const typing = event.target instanceof HTMLInputElement
      if (event.key === '/' && !typing && !event.ctrlKey && !event.metaKey && !event.altKey) {
        event.preventDefault()
        searchInput.current?.focus()
        searchInput.current?.select()
      } else if (event.key === 'Escape') {
        if (typing) navigate({ search: '' })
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
            // A search is one step in the history.
            onInput={({ currentTarget }) =>
              navigate({ search: currentTarget.value }, text === '' ? undefined : 'replace')
            }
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
            <AlertsButton items={parts.attention} />
          </section>
          <div class="body">
            <main>
              <Tabs state={state} counts={counts} hasPools={!parts.totals.areGenerated} />
              {view === 'addresses' && (
                <AddressesView
                  store={store}
                  holders={holders}
                  items={addresses}
                  search={search}
                  sorting={addressSorting}
                  sort={by => navigate({ addressSorting: sortedBy(by, addressSorting) })}
                  selected={selected}
                  open={open}
                  find={showAddressesOf}
                />
              )}
              {view === 'nodes' && (
                <NodesView
                  store={store}
                  items={nodes}
                  sorting={nodeSorting}
                  sort={by => navigate({ nodeSorting: sortedBy(by, nodeSorting) })}
                  find={showAddressesOf}
                />
              )}
              {view === 'bgp' && <SessionsView store={store} items={sessions} />}
              {view === 'pools' && <PoolsView store={store} items={pools} />}
            </main>
            <aside aria-label="Details, alerts and events">
              {selected !== undefined && <Details store={store} address={selected} close={close} />}
              <AlertList items={alerts} total={parts.attention.length} show={showSubjectOf} />
              <TimelineList
                entries={parts.timeline}
                search={search}
                unit={unitOf(parts.totals)}
                now={store.now()}
              />
            </aside>
          </div>
        </>
      ) : (
        <p class="waiting">{stale ? 'The speaker is unreachable.' : 'Loading the cluster state…'}</p>
      )}
    </div>
  )
}
