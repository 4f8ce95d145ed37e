import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import type { Alert } from '../api.ts'
import { number } from './format.ts'

/** Number of alerts shown while the list is collapsed. */
const collapsedCount = 6

/** Returns the alerts that match the search. */
export function findAlerts(items: readonly Alert[], search: string): readonly Alert[] {
  if (search === '') return items
  return items.filter(({ title, detail }) => `${title} ${detail}`.toLowerCase().includes(search))
}

/** The list of active alerts, each with its suggested fix. */
export function AlertList({
  items,
  searching,
  find,
}: {
  readonly items: readonly Alert[]
  /** Whether `items` is filtered by a search. */
  readonly searching: boolean
  readonly find: (text: string) => void
}): JSX.Element {
  const [expanded, setExpanded] = useState(false)
  const shown = expanded ? items : items.slice(0, collapsedCount)
  return (
    <section
      class="attention"
      // biome-ignore lint/a11y/noNoninteractiveTabindex: a scrollable region must be keyboard-focusable
      tabIndex={0}
      aria-labelledby="attention-title"
    >
      <h2 id="attention-title" tabIndex={-1}>
        Needs attention {items.length > 0 && <span class="count">{number(items.length)}</span>}
      </h2>
      {items.length === 0 ? (
        <p class="calm">
          {searching ? 'No alert matches.' : 'No alerts. Every address is assigned and announced.'}
        </p>
      ) : (
        <ul>
          {shown.map(({ id, severity, title, detail, advice, search }) => (
            <li key={id} class={severity}>
              <h3>
                <span class="badge">{severity === 'error' ? 'Error' : 'Warning'}</span>
                {search === undefined ? (
                  title
                ) : (
                  <button type="button" class="plain" onClick={() => find(search)}>
                    {title}
                  </button>
                )}
              </h3>
              <p>{detail}</p>
              {advice !== undefined && <p class="advice">{advice}</p>}
            </li>
          ))}
        </ul>
      )}
      {items.length > collapsedCount && (
        <button type="button" class="more" aria-expanded={expanded} onClick={() => setExpanded(!expanded)}>
          {expanded ? 'Show fewer' : `Show ${number(items.length - collapsedCount)} more`}
        </button>
      )}
    </section>
  )
}
