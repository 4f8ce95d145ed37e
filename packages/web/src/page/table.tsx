import { type ComponentChildren, type JSX, render } from 'preact'
import { useLayoutEffect, useMemo, useRef, useState } from 'preact/hooks'
import { fitTable, hasOverflow, longestItems, type TableLayout } from './table-layout.ts'
import { virtualRange } from './virtual-range.ts'

/** A column of a table. */
export interface Column<Item> {
  readonly name: string
  readonly title: ComponentChildren
  /** Title for screen readers. */
  readonly label?: string
  readonly cell: (item: Item) => ComponentChildren
  /** For cells that load after their row scrolls into view: the name of a column whose width to reserve. */
  readonly asWideAs?: string
  readonly numeric?: boolean
  readonly sortable?: boolean
}

/** The sort column and direction. */
export interface Sorting {
  readonly by: string
  readonly descending: boolean
}

export interface TableProps<Item> {
  /** Accessible name of the table. */
  readonly label: string
  /** Class name for the style sheet. */
  readonly kind: string
  readonly columns: readonly Column<Item>[]
  readonly items: readonly Item[]
  readonly keyOf: (item: Item) => string
  /** The texts of an item that vary in length. The columns fit the longest ones before those scroll into view. */
  readonly textsOf?: (item: Item) => readonly (string | undefined)[]
  readonly classOf?: (item: Item) => string
  readonly sorting?: Sorting
  readonly sort?: (by: string) => void
  /** Called with the visible items. */
  readonly onVisible?: (items: readonly Item[]) => void
  /** Shown in an empty table. */
  readonly empty: ComponentChildren
}

/** Row height assumed until the first measurement. */
const defaultRowHeight = 32
const overscan = 12

/** Measured scroll position and dimensions of the table, in pixels. */
interface ScrollState {
  readonly scrolled: number
  readonly windowHeight: number
  readonly windowWidth: number
}

/** The style that gives a cell the width of its column. */
function cellStyle<Item>(columns: readonly Column<Item>[], column: number): Record<string, string> {
  const model = columns.findIndex(({ name }) => name === columns[column]?.asWideAs)
  const width = `var(--column-${column})`
  return { '--width': model < 0 ? width : `max(${width}, var(--column-${model}))` }
}

/** Returns the sorting after a click on a column header. Clicking the current sort column reverses the direction. */
export const sortedBy = (by: string, { by: before, descending }: Sorting): Sorting =>
  by === before ? { by, descending: !descending } : { by, descending: false }

/** Moves the focus to the button of the next or previous row. */
function moveFocus(event: KeyboardEvent, scroll: HTMLElement): void {
  const step = { ArrowDown: 1, ArrowUp: -1 }[event.key]
  const row = (event.target as Element).closest('tr[aria-rowindex]')
  if (step === undefined || !row) return
  const next = step > 0 ? row.nextElementSibling : row.previousElementSibling
  const button = next?.querySelector('button')
  if (!button) return
  event.preventDefault()
  button.focus({ preventScroll: true })
  const { top, bottom } = next?.getBoundingClientRect() ?? row.getBoundingClientRect()
  const window = scroll.getBoundingClientRect()
  const covered = window.top + (scroll.querySelector('thead')?.getBoundingClientRect().height ?? 0)
  if (top < covered) scroll.scrollTop -= covered - top
  else if (bottom > window.bottom) scroll.scrollTop += bottom - window.bottom
}

/** A virtualized table that renders only the visible rows. Arrow keys move the focus between rows. */
export function Table<Item>(props: TableProps<Item>): JSX.Element {
  const { label, kind, columns, items, keyOf, textsOf, classOf, sorting, sort, onVisible, empty } = props
  const scroll = useRef<HTMLElement>(null)
  const [viewport, setViewport] = useState<ScrollState>({
    scrolled: 0,
    windowHeight: 800,
    windowWidth: 0,
  })
  const [rowHeight, setRowHeight] = useState(defaultRowHeight)
  const isEmpty = items.length === 0
  useLayoutEffect(() => {
    const element = scroll.current
    if (!element) return
    const measure = (): void =>
      setViewport({
        scrolled: element.scrollTop,
        windowHeight: Math.min(element.clientHeight, 4000),
        windowWidth: element.clientWidth,
      })
    measure()
    const observer = new ResizeObserver(measure)
    observer.observe(element)
    return () => observer.disconnect()
  }, [])
  const range = virtualRange({ count: items.length, itemHeight: rowHeight, overscan, ...viewport })
  const shown = items.slice(range.from, range.to)
  useLayoutEffect(() => onVisible?.(shown))
  const styles = columns.map((_, column) => cellStyle(columns, column))
  const content = (rows: readonly Item[]): JSX.Element => (
    <>
      <thead>
        <tr aria-rowindex={1}>
          {columns.map(({ name, title, label: ariaLabel, numeric, sortable }, column) => (
            <th
              key={name}
              scope="col"
              class={`${name}${numeric ? ' numeric' : ''}`}
              style={styles[column]}
              aria-label={ariaLabel}
              aria-sort={sorting?.by === name ? (sorting.descending ? 'descending' : 'ascending') : undefined}
            >
              {sortable ? (
                <button type="button" onClick={() => sort?.(name)}>
                  {title}
                </button>
              ) : (
                title
              )}
            </th>
          ))}
        </tr>
      </thead>
      <tbody>
        {rows.map((item, i) => (
          <tr key={keyOf(item)} class={classOf?.(item)} aria-rowindex={range.from + i + 2}>
            {columns.map(({ name, cell, numeric }, column) => {
              const Cell = column === 0 ? 'th' : 'td'
              return (
                <Cell
                  key={name}
                  class={`${name}${numeric ? ' numeric' : ''}`}
                  style={styles[column]}
                  scope={column === 0 ? 'row' : undefined}
                >
                  {cell(item)}
                </Cell>
              )
            })}
          </tr>
        ))}
      </tbody>
    </>
  )
  // `textsOf` is a new function in each render, but depends only on the item.
  const longest = useMemo(() => (textsOf ? longestItems(items, textsOf) : []), [items])
  const topRow = useRef(0)
  // Keep the same row at the top when the row height changes.
  useLayoutEffect(() => {
    const element = scroll.current
    if (!element || topRow.current === 0) return
    element.scrollTop = topRow.current * rowHeight
    setViewport(before => ({ ...before, scrolled: element.scrollTop }))
  }, [rowHeight])
  const fitted = useRef<{ frame: string; lengths: string; layout: TableLayout } | undefined>(undefined)
  useLayoutEffect(() => {
    const element = scroll.current
    if (!element) return
    const frame = [element.clientWidth, kind, isEmpty, ...columns.map(({ name }) => name)].join()
    const lengths = longest.map(({ length }) => length).join()
    const previous = fitted.current?.frame === frame ? fitted.current : undefined
    if (previous?.lengths === lengths && !hasOverflow(element)) return
    topRow.current = element.scrollTop / rowHeight
    // The sample is removed before the browser paints.
    const sample = element.appendChild(document.createElement('table'))
    sample.className = `${kind} sample`
    render(content([...new Set([...longest.map(({ item }) => item), ...shown])]), sample)
    const layout = fitTable(element, sample, previous?.layout)
    render(null, sample)
    sample.remove()
    fitted.current = { frame, lengths, layout }
    setRowHeight(layout.rowHeight || defaultRowHeight)
  })
  return (
    <section
      class="scroll"
      ref={scroll}
      // biome-ignore lint/a11y/noNoninteractiveTabindex: a scrollable region must be keyboard-focusable
      tabIndex={0}
      aria-label={label}
      style={{ '--rows': isEmpty ? 6 : items.length }}
      onScroll={({ currentTarget }) => {
        const { scrollTop: scrolled } = currentTarget
        // The rendered range moves in steps of two rows, so smaller scrolls need no re-render.
        if (Math.abs(scrolled - viewport.scrolled) >= rowHeight * 2) setViewport({ ...viewport, scrolled })
      }}
      onKeyDown={event => moveFocus(event, event.currentTarget)}
    >
      <table
        class={kind}
        aria-rowcount={items.length + 1}
        style={{ marginTop: `${range.before}px`, marginBottom: `${range.after}px` }}
      >
        {content(shown)}
      </table>
      {items.length === 0 && <div class="empty">{empty}</div>}
    </section>
  )
}
