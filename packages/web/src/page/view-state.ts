import { useEffect, useState } from 'preact/hooks'
import type { Sorting } from './table.tsx'

export const views = ['addresses', 'nodes', 'bgp', 'pools'] as const
export type View = (typeof views)[number]

/** What the user has chosen to see. It is kept in the URL's fragment, such as `#addresses?q=web&open=10.0.0.1&sort=-owner`. */
export interface ViewState {
  readonly view: View
  readonly search: string
  /** The address whose details are open. */
  readonly open: string | undefined
  readonly addressSorting: Sorting
  readonly nodeSorting: Sorting
}

/** A leading minus means descending. */
const parseSorting = (text: string): Sorting => ({
  by: text.replace(/^-/, ''),
  descending: text.startsWith('-'),
})
const formatSorting = ({ by, descending }: Sorting): string => (descending ? `-${by}` : by)

const defaults = { q: '', open: '', sort: 'address', nodeSort: 'name' }

export function parseViewState(hash: string): ViewState {
  const [name, ...query] = hash.replace(/^#/, '').split('?')
  const given = Object.fromEntries(new URLSearchParams(query.join('?')))
  const { q, open, sort, nodeSort } = { ...defaults, ...given }
  return {
    view: views.find(view => view === name) ?? 'addresses',
    search: q,
    open: open || undefined,
    addressSorting: parseSorting(sort),
    nodeSorting: parseSorting(nodeSort),
  }
}

export function formatViewState({ view, search, open = '', addressSorting, nodeSorting }: ViewState): string {
  const values = {
    q: search,
    open,
    sort: formatSorting(addressSorting),
    nodeSort: formatSorting(nodeSorting),
  }
  const changed = Object.entries(values).filter(
    ([name, value]) => value !== defaults[name as keyof typeof defaults],
  )
  return changed.length === 0 ? `#${view}` : `#${view}?${new URLSearchParams(changed)}`
}

/** Changes the view. With `replace`, Back skips the previous view, as it should for each keystroke of a search. */
export type Navigate = (change: Partial<ViewState>, how?: 'replace') => void

export function useViewState(): readonly [ViewState, Navigate] {
  const [hash, setHash] = useState(location.hash)
  useEffect(() => {
    const onHashChange = (): void => setHash(location.hash)
    addEventListener('hashchange', onHashChange)
    return () => removeEventListener('hashchange', onHashChange)
  }, [])

  const navigate: Navigate = (change, how) => {
    const next = formatViewState({ ...parseViewState(location.hash), ...change })
    if (how === 'replace') location.replace(next)
    else location.hash = next
    // `hashchange` comes later, and the search field must not lag behind the typing.
    setHash(next)
  }
  return [parseViewState(hash), navigate]
}
