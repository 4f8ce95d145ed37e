import type { JSX } from 'preact'
import { useEffect, useRef, useState } from 'preact/hooks'
import type { Candidate, ExplanationResponse } from '../api.ts'
import { duration, number, truncatedList } from './format.ts'
import { isHostVip } from './indexed-address.ts'
import type { Store } from './store.ts'
import { VerdictLabel } from './verdict-label.tsx'

type ExplanationState = ExplanationResponse | 'gone' | 'unreachable' | undefined

const maxCandidates = 8

async function fetchExplanation(address: string, signal: AbortSignal): Promise<ExplanationState> {
  try {
    const response = await fetch(`api/v1/explanation?address=${encodeURIComponent(address)}`, { signal })
    return response.ok ? ((await response.json()) as ExplanationResponse) : 'gone'
  } catch {
    return signal.aborted ? undefined : 'unreachable'
  }
}

/** The role of a candidate, and why it ranks above the next candidate. */
function describeCandidate(
  { node, score, aheadBy }: Candidate,
  next: Candidate | undefined,
  owner: string | undefined,
): string {
  const role = node === owner ? 'owner' : 'standby'
  if (aheadBy === 'score') return `${role}, preferred: weight ${score} over ${next?.score ?? 0}`
  return aheadBy === 'digest' ? `${role}, lower hash` : role
}

function FailoverOrder({ explanation }: { explanation: ExplanationResponse }): JSX.Element {
  const { candidates, row } = explanation
  const [elected] = candidates
  if (!elected) return <p class="calm">No node is eligible.</p>
  const isSticky = row.owner !== undefined && row.owner !== elected.node
  return (
    <>
      {isSticky && (
        <p class="advice">
          {row.owner} keeps the address until it fails, regardless of this order (<code>--sticky</code>).
        </p>
      )}
      <ol class="line">
        {candidates.slice(0, maxCandidates).map((candidate, i) => (
          <li key={candidate.node} class={candidate.node === row.owner ? 'owner' : ''}>
            <b>{candidate.node}</b>
            <span class="quiet">{describeCandidate(candidate, candidates[i + 1], row.owner)}</span>
            <code title={`SHA-256 of ${candidate.node}#${explanation.address}`}>
              {candidate.digest.slice(0, 8)}
            </code>
          </li>
        ))}
      </ol>
      {candidates.length > maxCandidates && (
        <p class="calm">and {number(candidates.length - maxCandidates)} more</p>
      )}
    </>
  )
}

function Announcements({ explanation }: { explanation: ExplanationResponse }): JSX.Element {
  const { announcements, address } = explanation
  const routes = new Map<string, string[]>()
  for (const announcement of announcements) {
    if (announcement.protocol !== 'bgp') continue
    const extra = [
      ...(announcement.localPref === 0 ? [] : [`localPref ${announcement.localPref}`]),
      ...(announcement.communities.length === 0 ? [] : [`communities ${announcement.communities.join(' ')}`]),
    ]
    const text = `${announcement.prefix} to ${announcement.peer}${extra.length === 0 ? '' : ` (${extra.join(', ')})`}`
    const nodes = routes.get(text)
    if (nodes) nodes.push(announcement.node)
    else routes.set(text, [announcement.node])
  }
  const local = announcements.flatMap(announcement =>
    announcement.protocol === 'layer2' && announcement.address === address ? announcement : [],
  )
  if (local.length === 0 && routes.size === 0) return <p class="bad">No node announces this address.</p>
  return (
    <ul>
      {local.map(({ node, interfaces }) => (
        <li key={node}>
          <b>{node}</b> on {interfaces === 'all' ? 'all interfaces' : interfaces.join(', ')}{' '}
          <span class="quiet">{address.includes(':') ? 'NDP' : 'ARP'}</span>
        </li>
      ))}
      {[...routes].map(([text, nodes]) => (
        <li key={text}>
          {text} by <b>{truncatedList(nodes, 3)}</b> <span class="quiet">BGP</span>
        </li>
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
        {explanation.silent.map(({ protocol, nodes, because, sentence, advice }) => (
          <li key={`${protocol} ${because}`}>
            <b>{truncatedList(nodes, 3)}</b>: {sentence}
            <span class="quiet">
              {' '}
              ({protocol === 'bgp' ? 'BGP' : 'layer 2'}; {advice})
            </span>
          </li>
        ))}
      </ul>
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
  const [explanation, setExplanation] = useState<ExplanationState>(undefined)
  const title = useRef<HTMLHeadingElement>(null)
  const plan = store.parts?.seen.plan
  const connectionState = store.connection.state
  // Refetch after a new plan or a reconnect, since either may change the explanation.
  useEffect(() => {
    const abort = new AbortController()
    void fetchExplanation(address, abort.signal).then(
      result => result !== undefined && setExplanation(result),
    )
    return () => abort.abort()
  }, [address, plan, connectionState])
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
          {row.owner !== undefined && row.since !== undefined && (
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
      {explanation === 'gone' || (explanation !== undefined && !row) ? (
        <p class="bad">No Service has this address any more.</p>
      ) : explanation === 'unreachable' ? (
        <p class="bad">The speaker is unreachable.</p>
      ) : explanation === undefined || explanation.address !== address ? (
        <p class="calm">Loading…</p>
      ) : (
        <>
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
      )}
    </section>
  )
}
