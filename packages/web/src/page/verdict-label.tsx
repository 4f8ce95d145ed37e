import type { JSX } from 'preact'
import type { AddressRow } from '../api.ts'

const names = {
  serving: 'serving',
  noStandby: 'no standby',
  degraded: 'degraded',
  down: 'down',
  unknown: 'unknown',
} as const

/** The verdict of an address, with its cause as a tooltip. */
export function VerdictLabel({ verdict }: Pick<AddressRow, 'verdict'>): JSX.Element {
  if (!verdict) return <span class="quiet absent">–</span>
  return (
    <span class={`verdict-label ${verdict.state}`} title={verdict.message}>
      {names[verdict.state]}
    </span>
  )
}
