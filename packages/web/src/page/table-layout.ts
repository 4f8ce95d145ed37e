/*
 * Sizes a table by its content, so that no text is cut off. Every column is as wide as its longest cell.
 * Columns that do not fit side by side continue on another line of the row, and the headings wrap with them.
 * All rows are as tall as the tallest one, because virtualization requires equal heights.
 */

/** Dimensions of a table, in pixels. */
export interface TableLayout {
  readonly columnWidths: readonly number[]
  readonly rowHeight: number
}

/** Prose (`.two-lines`) wraps instead of widening its column beyond this width. */
const maxProseWidth = 240
/** Allows for a word that does not fit at the end of the first line of prose. */
const proseSlack = 24

const widthOf = (element: Element | undefined): number => element?.getBoundingClientRect().width ?? 0
const heightOf = (element: Element | undefined): number => element?.getBoundingClientRect().height ?? 0

/** Measures the width that each column needs. The width of a hidden column is 0. */
function measureColumns(sample: HTMLTableElement): readonly number[] {
  sample.classList.add('unwrapped')
  const prose = [...sample.querySelectorAll<HTMLElement>('.two-lines')].map(element => ({
    style: element.style,
    width: widthOf(element),
  }))
  for (const { style, width } of prose)
    style.width = `${Math.min(width, width / 2 + proseSlack, maxProseWidth)}px`
  const rows = [...sample.rows]
  const widths = [...(rows[0]?.cells ?? [])].map((_, column) =>
    Math.ceil(Math.max(...rows.map(({ cells }) => widthOf(cells[column])))),
  )
  for (const { style } of prose) style.width = ''
  sample.classList.remove('unwrapped')
  return widths
}

/**
 * Measures `sample`, a table inside `scroll`, and sets the result as custom properties of `scroll`. No column
 * becomes narrower than in `previous`, so that the layout stays still while rows come and go.
 */
export function fitTable(
  scroll: HTMLElement,
  sample: HTMLTableElement,
  previous: TableLayout | undefined,
): TableLayout {
  scroll.removeAttribute('data-wrapped')
  const columnWidths = measureColumns(sample).map((width, column) =>
    Math.max(width, previous?.columnWidths[column] ?? 0),
  )
  for (const [column, width] of columnWidths.entries())
    scroll.style.setProperty(`--column-${column}`, `${width}px`)
  const [head, ...rows] = sample.rows
  const headings = [...(head?.cells ?? [])].filter(cell => widthOf(cell) > 0)
  scroll.toggleAttribute('data-wrapped', new Set(headings.map(cell => cell.offsetTop)).size > 1)
  const hasSameColumns = columnWidths.every((width, column) => width === previous?.columnWidths[column])
  const rowHeight = Math.ceil(
    Math.max(hasSameColumns ? (previous?.rowHeight ?? 0) : 0, ...rows.map(heightOf)),
  )
  scroll.style.setProperty('--row', `${rowHeight}px`)
  scroll.style.setProperty('--head', `${Math.ceil(heightOf(sample.tHead ?? undefined))}px`)
  return { columnWidths, rowHeight }
}

/** Whether the content of a rendered row has outgrown the layout. */
export function hasOverflow(scroll: HTMLElement): boolean {
  return [...scroll.querySelectorAll('tbody tr')].some(
    row =>
      row.scrollHeight > row.clientHeight ||
      [...row.children].some(cell => cell.scrollWidth > cell.clientWidth),
  )
}

/** For each position in the result of `textsOf`, finds the item with the longest text. */
export function longestItems<Item>(
  items: readonly Item[],
  textsOf: (item: Item) => readonly (string | undefined)[],
): readonly { readonly item: Item; readonly length: number }[] {
  const longest: { item: Item; length: number }[] = []
  for (const item of items)
    textsOf(item).forEach((text, i) => {
      const length = text?.length ?? 0
      if (length > (longest[i]?.length ?? -1)) longest[i] = { item, length }
    })
  return longest
}
