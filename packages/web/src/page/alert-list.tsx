import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import type { Alert } from '../api.ts'
import { number, plural } from './format.ts'
import { matching } from './search.ts'

/** Number of alerts shown while the list is collapsed. */
const collapsedCount = 6

/** Returns the alerts that match the search. */
export function findAlerts(items: readonly Alert[], search: string): readonly Alert[] {
  // An alert stays while its own subject is shown.
  const others = new Set(matching(items, search.replace(/,$/, ''), ({ title, detail }) => [title, detail]))
  return items.filter(alert => others.has(alert) || alert.search?.toLowerCase() === search)
}

/** The list of active alerts, each with its suggested fix. */
export function AlertList({
  items,
  total,
  show,
}: {
  readonly items: readonly Alert[]
  /** The number of all alerts, including the alerts that the search hides. */
  readonly total: number
  /** Shows the subject of an alert. */
  readonly show: (alert: Alert) => void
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
      {total === 0 && <p class="calm">No alerts.</p>}
      {items.length > 0 && (
        <ul>
          {shown.map(alert => (
            <li key={alert.id} class={alert.severity}>
              <h3>
                <span class="badge">{alert.severity === 'error' ? 'Error' : 'Warning'}</span>
                {alert.search === undefined ? (
                  alert.title
                ) : (
                  <button type="button" class="plain" onClick={() => show(alert)}>
                    {alert.title}
                  </button>
                )}
              </h3>
              {alert.detail !== '' && <p>{alert.detail}</p>}
              {alert.advice !== undefined && <p class="advice">{alert.advice}</p>}
            </li>
          ))}
        </ul>
      )}
      {total > items.length && <p class="calm">The search hides {plural(total - items.length, 'alert')}.</p>}
      {items.length > collapsedCount && (
        <button type="button" class="more" aria-expanded={expanded} onClick={() => setExpanded(!expanded)}>
          {expanded ? 'Show fewer' : `Show ${number(items.length - collapsedCount)} more`}
        </button>
      )}
    </section>
  )
}
