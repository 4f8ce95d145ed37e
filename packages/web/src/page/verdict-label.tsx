import type { JSX } from 'preact'
import type { AddressRow } from '../api.ts'
import { verdictNames } from './format.ts'

/** SVG paths, so that verdicts differ by more than their colour. */
const marks: Readonly<Record<keyof typeof verdictNames, string>> = {
  serving: 'M4 7.2l2 2 4-4.2',
  noStandby: 'M4 7h6',
  degraded: 'M7 3.5v4M7 10.4v.1',
  down: 'M4.6 4.6l4.8 4.8M9.4 4.6L4.6 9.4',
  unknown: 'M5.1 5.2a1.9 1.9 0 1 1 2.6 1.7L7 7.8M7 10.5v.1',
}

/** The verdict of an address, with its cause as a tooltip. */
export function VerdictLabel({ verdict }: Pick<AddressRow, 'verdict'>): JSX.Element {
  if (!verdict) return <span class="quiet absent">–</span>
  return (
    <span class={`verdict-label ${verdict.state}`} title={verdict.message}>
      <svg viewBox="0 0 14 14" aria-hidden="true">
        <path d={marks[verdict.state]} />
      </svg>
      {verdictNames[verdict.state]}
    </span>
  )
}
