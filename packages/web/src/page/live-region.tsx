import type { JSX } from 'preact'
import { useEffect, useRef, useState } from 'preact/hooks'
import type { TimelineEntry } from '../api.ts'
import { plural, unitOf } from './format.ts'
import type { Store } from './store.ts'

/** Moves are collected for this many milliseconds and then read out together. */
const delayMs = 1000

/** Maximum number of moves that are read out individually; further moves are only counted. */
const maxMoves = 3

const moves = ({ parts }: Store): readonly TimelineEntry[] =>
  parts?.timeline.filter(entry => entry.from !== undefined && movedCount(entry) > 0) ?? []

/** The number of Services that have a new owner. */
const movedCount = ({ to = [] }: TimelineEntry): number =>
  to.reduce((sum, { node, count }) => (node === undefined ? sum : sum + count), 0)

function describeMoves(entries: readonly TimelineEntry[], unit: string): string {
  const sentences = entries
    .slice(0, maxMoves)
    .map(entry => `${entry.message}: ${plural(movedCount(entry), unit)} moved.`)
  const more = entries.length - sentences.length
  return [...sentences, ...(more > 0 ? [`${plural(more, 'earlier move')}.`] : [])].join(' ')
}

/** ARIA live region that reports connection changes and address moves to screen readers. */
export function LiveRegion({ store }: { store: Store }): JSX.Element {
  const [text, setText] = useState('')
  const lastAnnouncedId = useRef<number | undefined>(undefined)
  const timer = useRef<ReturnType<typeof setTimeout> | undefined>(undefined)
  const state = store.connection.state
  const id = moves(store)[0]?.id ?? 0
  const loaded = store.parts !== undefined
  useEffect(() => {
    if (state === 'lost') setText('Connection lost. The dashboard is out of date.')
    else if (state === 'live')
      setText(before => (before.startsWith('Connection lost') ? 'Reconnected.' : before))
  }, [state])
  useEffect(() => {
    if (!loaded) return
    // Entry ids start over when the speaker restarts or the stream comes from a different speaker.
    if (lastAnnouncedId.current === undefined || id < lastAnnouncedId.current) lastAnnouncedId.current = id
    if (id === lastAnnouncedId.current) return
    timer.current ??= setTimeout(() => {
      timer.current = undefined
      const since = lastAnnouncedId.current ?? 0
      const fresh = moves(store).filter(entry => entry.id > since)
      lastAnnouncedId.current = fresh[0]?.id ?? since
      setText(describeMoves(fresh, unitOf(store.parts?.totals)))
    }, delayMs)
  }, [id, loaded])
  return (
    <p class="unseen" role="status">
      {text}
    </p>
  )
}
