import type { JSX } from 'preact'
import type { TimelineEntry } from '../api.ts'
import { number, plural, shortDuration, timeOfDay, truncatedList } from './format.ts'
import { matching } from './search.ts'

/** Limits the size of the DOM, since the timeline is not virtualized. */
const maxEntries = 60

const classByType: Readonly<Record<string, string>> = {
  moved: 'moved',
  peerUp: 'good',
  unsilenced: 'good',
  faultResolved: 'good',
  nodeUp: 'good',
  healthCheckPassed: 'good',
  nodeDown: 'bad',
  healthCheckFailed: 'bad',
  peerDown: 'bad',
  sourceFailed: 'bad',
  configurationRefused: 'bad',
  announcementFailed: 'bad',
  announcerFailed: 'bad',
  addressConflict: 'bad',
  addressMisdirected: 'bad',
  kernelRefused: 'bad',
  dsrPathFailed: 'bad',
  hookFailed: 'bad',
  addressSilent: 'bad',
  addressUnannounced: 'bad',
  silenced: 'bad',
}

const silenceHint =
  'Estimated from the timeouts of the failure detector. Clients may have been served for part or all of this time.'

/**
 * Badge with the interruption that a move implies. A speaker cannot measure the downtime of clients: `gapMs` counts from the last
 * contact with the failed node, which may have served clients for longer.
 */
function Interruption({ entry }: { entry: TimelineEntry }): JSX.Element | null {
  const { from, to = [], because, gapMs, unplanned } = entry
  const ownerless = to.filter(({ node }) => node === undefined)
  // Without a new owner, the interruption has not ended.
  if (from === undefined || ownerless.length === to.length) return null
  const isHarmless = ownerless.length === 0
  if (gapMs === 0) return isHarmless ? <span class="gap none">no downtime</span> : null
  if (gapMs !== undefined)
    return (
      <span class="gap" title={silenceHint}>
        about {shortDuration(gapMs)} after last contact
      </span>
    )
  if (unplanned || because === 'notAlive') return <span class="gap">downtime unknown</span>
  return isHarmless ? <span class="gap none">no downtime expected</span> : null
}

function Destinations({ to = [] }: Pick<TimelineEntry, 'to'>): JSX.Element {
  return (
    <>
      {to.slice(0, 4).map(({ node, count }, i) => (
        <span key={node ?? ''}>
          {i > 0 && ', '}
          <b class={node === undefined ? 'bad' : ''}>{node ?? 'no node'}</b>
          {to.length > 1 && <span class="quiet"> {number(count)}</span>}
        </span>
      ))}
      {to.length > 4 && <span class="quiet"> and {plural(to.length - 4, 'more node')}</span>}
    </>
  )
}

function Entry({ entry, now, unit }: { entry: TimelineEntry; now: number; unit: string }): JSX.Element {
  const { at, type, message, to, count = 1, addresses = [], from } = entry
  const lost = to?.some(({ node }) => node === undefined) ?? false
  return (
    <li class={lost && from !== undefined ? 'bad' : (classByType[type] ?? 'plain')}>
      <time dateTime={at}>{timeOfDay(at, now)}</time>
      <p class="what">
        {type === 'moved' && from === undefined ? `${plural(count, unit)} ${message}` : message}
        {type !== 'moved' && count > 1 && <span class="quiet"> ×{number(count)}</span>}
      </p>
      {type === 'moved' && (
        <p class="how">
          {from !== undefined && (
            <>
              {count === 1 ? addresses[0] : plural(count, unit)}
              <span class="arrow" role="img" aria-label="moved to">
                {' → '}
              </span>
            </>
          )}
          <Destinations {...(to && { to })} /> <Interruption entry={entry} />
        </p>
      )}
      {count > 1 && addresses.length > 1 && !(type === 'moved' && from === undefined) && (
        <p class="which">
          {type === 'moved' && count > 4
            ? `${addresses.slice(0, 3).join(', ')} and ${number(count - 3)} more`
            : truncatedList(addresses, 3)}
        </p>
      )}
    </li>
  )
}

/** Entries this close together, in milliseconds, belong to one failure. */
const sameFailureMs = 2000

/** Whether the entry only says that a node is down, which a move already names as its cause. */
const repeatsMove = ({ type, message, at }: TimelineEntry, entries: readonly TimelineEntry[]): boolean =>
  type === 'nodeDown' &&
  entries.some(
    move =>
      move.because === 'notAlive' &&
      message.startsWith(`${move.from} `) &&
      Math.abs(Date.parse(move.at) - Date.parse(at)) < sameFailureMs,
  )

const fieldsOf = ({ message, from, to = [], addresses = [], searchTerms = [] }: TimelineEntry) => [
  message,
  // A list of names matches whole fields.
  ...message.split(/[ ,()]+|: /),
  from,
  ...to.map(({ node }) => node),
  ...addresses,
  ...searchTerms,
]

/** What a search has not covered: the entries that the speaker has dropped, and the addresses that an entry does not list. */
function Unsearched({
  entries,
  found,
  now,
}: {
  entries: readonly TimelineEntry[]
  found: readonly TimelineEntry[]
  now: number
}): JSX.Element {
  const oldest = entries.at(-1)
  const samples = entries.filter(entry => entry.isSample && !found.includes(entry))
  const times = samples.map(({ at }) => timeOfDay(at, now))
  return (
    <>
      {samples.length > 0 && (
        <p class="calm">
          Not searched in full: {plural(samples.length, 'event')} with many addresses, at{' '}
          {truncatedList([...new Set(times)], 3)}.
        </p>
      )}
      {oldest && oldest.id > 1 && (
        <p class="calm">Not searched: events before {timeOfDay(oldest.at, now)}.</p>
      )}
    </>
  )
}

/** The recent events that match the search, newest first. */
export function TimelineList({
  entries,
  search,
  now,
  unit,
}: {
  entries: readonly TimelineEntry[]
  search: string
  now: number
  unit: string
}): JSX.Element {
  const found = matching(entries, search, fieldsOf)
  const items = found.filter(entry => !repeatsMove(entry, found))
  return (
    <section
      class="timeline"
      // biome-ignore lint/a11y/noNoninteractiveTabindex: a scrollable region must be keyboard-focusable
      tabIndex={0}
      aria-labelledby="timeline-title"
    >
      <h2 id="timeline-title">Events</h2>
      {search !== '' && <Unsearched entries={entries} found={found} now={now} />}
      {items.length === 0 && (
        <p class="calm">{search === '' ? 'No events yet.' : 'No searched event matches.'}</p>
      )}
      {items.length > 0 && (
        <ol>
          {items.slice(0, maxEntries).map(entry => (
            <Entry key={entry.id} entry={entry} now={now} unit={unit} />
          ))}
        </ol>
      )}
      {items.length > maxEntries && (
        <p class="calm">and {plural(items.length - maxEntries, 'older event')}</p>
      )}
    </section>
  )
}
