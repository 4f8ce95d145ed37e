import type { JSX } from 'preact'
import { useEffect, useRef, useState } from 'preact/hooks'
import type { ExplanationResponse } from '../api.ts'
import { duration, number, truncatedList } from './format.ts'
import { isHostVip } from './indexed-address.ts'
import type { Store } from './store.ts'
import { VerdictLabel } from './verdict-label.tsx'

type ExplanationState = ExplanationResponse | 'failed' | undefined

const maxCandidates = 8

/** Delay before a failed request is repeated, in milliseconds. */
const retryMs = 2000

async function fetchExplanation(address: string, signal: AbortSignal): Promise<ExplanationState> {
  try {
    const response = await fetch(`api/v1/explanation?address=${encodeURIComponent(address)}`, { signal })
    // A 404 may come from a proxy, so only the stream decides that an address is gone, or that the speaker is.
    if (response.status === 404) return undefined
    return response.ok ? ((await response.json()) as ExplanationResponse) : 'failed'
  } catch {
    return 'failed'
  }
}

/** The explanation of an address. It is fetched again whenever it may have changed. */
function useExplanation(store: Store, address: string): ExplanationState {
  const [explanation, setExplanation] = useState<ExplanationState>(undefined)
  const row = store.addresses.get(address)?.row
  const isLive = store.connection.state === 'live'
  const sessions = store.parts?.sessions.map(({ state }) => state).join()
  useEffect(() => {
    if (!row || !isLive) return undefined
    const abort = new AbortController()
    const load = async (): Promise<void> => {
      const result = await fetchExplanation(address, abort.signal)
      if (abort.signal.aborted) return
      if (result !== undefined) setExplanation(result)
      if (typeof result !== 'object') setTimeout(load, retryMs)
    }
    void load()
    return () => abort.abort()
  }, [address, row, isLive, store.parts?.seen.plan, sessions])
  return explanation
}

/** "Not announced by" has the reason. */
const standbyRole = (reason: string | undefined): string =>
  reason === undefined ? 'standby' : 'standby, degraded'

function FailoverOrder({ explanation: { order, row } }: { explanation: ExplanationResponse }): JSX.Element {
  if (order.length === 0) return <p class="calm">No node is eligible.</p>
  const ownerRole = row.leftTo === undefined ? 'owner' : 'candidate'
  return (
    <>
      <ol class="line">
        {order.slice(0, maxCandidates).map(({ node, reason }, i) => (
          <li key={node} class={i === 0 ? 'owner' : ''}>
            <b>{node}</b>
            <span class="quiet">{i === 0 ? `${ownerRole}, ${reason}` : standbyRole(reason)}</span>
          </li>
        ))}
      </ol>
      {order.length > maxCandidates && <p class="calm">and {number(order.length - maxCandidates)} more</p>}
    </>
  )
}

function Announcements({
  explanation: { announced, row },
}: {
  explanation: ExplanationResponse
}): JSX.Element {
  if (announced.length === 0 && row.leftTo !== undefined)
    return <p class="calm">None that this node can see.</p>
  if (announced.length === 0) return <p class="bad">No node announces this address.</p>
  return (
    <ul>
      {announced.map(text => (
        <li key={text}>{text}</li>
      ))}
    </ul>
  )
}

function NotAnnounced({ explanation }: { explanation: ExplanationResponse }): JSX.Element | null {
  if (explanation.silent.length === 0) return null
  return (
    <>
      <h3>Not announced by</h3>
      <ul class="silent">
        {explanation.silent.map(({ protocol, nodes, because, sentence, advice, detail }) => (
          <li key={`${protocol} ${because} ${detail}`}>
            <b title={nodes.join(', ')}>{truncatedList(nodes, 3)}</b>: {detail ?? sentence}
            <span class="quiet">
              {' '}
              ({protocol === 'bgp' ? 'BGP' : 'layer 2'}
              {detail === undefined && `; ${advice}`})
            </span>
          </li>
        ))}
      </ul>
    </>
  )
}

function Explanation({ store, address }: Pick<DetailsProps, 'store' | 'address'>): JSX.Element {
  const explanation = useExplanation(store, address)
  const unreachable = <p class="bad">The speaker is unreachable.</p>
  if (store.connection.state === 'lost') return unreachable
  if (!store.loading && !store.addresses.has(address))
    return (
      <p class="bad">
        {store.parts?.totals.areGenerated ? 'This is no VIP of the host.' : 'No Service has this address.'}
      </p>
    )
  if (explanation === 'failed') return unreachable
  if (explanation?.address !== address) return <p class="calm">Loading…</p>
  return (
    <>
      {explanation.hint !== undefined && <p class="advice">{explanation.hint}</p>}
      {explanation.row.protocols.includes('layer2') && (
        <>
          <h3>Failover order</h3>
          <FailoverOrder explanation={explanation} />
        </>
      )}
      <h3>Announcements</h3>
      <Announcements explanation={explanation} />
      <NotAnnounced explanation={explanation} />
    </>
  )
}

export interface DetailsProps {
  readonly store: Store
  readonly address: string
  readonly close: () => void
}

/** Details of one address: its owner, the failover order with reasons, and its announcements. */
export function Details({ store, address, close }: DetailsProps): JSX.Element {
  const title = useRef<HTMLHeadingElement>(null)
  useEffect(() => {
    title.current?.focus({ preventScroll: true })
    title.current?.closest('section')?.scrollIntoView({ block: 'start' })
  }, [address])
  const row = store.addresses.get(address)?.row
  return (
    <section class="details" aria-labelledby="details-title">
      <header>
        <h2 id="details-title" tabIndex={-1} ref={title}>
          {address}
        </h2>
        <button type="button" class="close" aria-label="Close" onClick={close}>
          ×
        </button>
      </header>
      {row && (
        <p>
          {!isHostVip(row) && (
            <>
              {row.services.join(', ')} <span class="quiet">from pool</span> {row.pool}
              <br />
            </>
          )}
          {row.leftTo !== undefined && (
            <>
              <b>{row.leftTo}</b>{' '}
              <span class="quiet">keeps it; the isolated {row.owner} does not take it</span>
            </>
          )}
          {row.leftTo === undefined && row.owner !== undefined && row.since !== undefined && (
            <>
              <b>{row.owner}</b> <span class="quiet">has held it for{row.longer ? ' more than' : ''}</span>{' '}
              {duration(store.now() - Date.parse(row.since))}
            </>
          )}
        </p>
      )}
      {row?.verdict && (
        <p>
          <VerdictLabel verdict={row.verdict} />
          {row.verdict.message && `: ${row.verdict.message}; ${row.verdict.advice}`}
        </p>
      )}
      <Explanation store={store} address={address} />
    </section>
  )
}
