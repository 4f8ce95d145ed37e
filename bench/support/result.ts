/** A measured value. */
export interface Figure {
  /** The median, if there were several runs. */
  readonly value: number
  /** @default 1 */
  readonly runs?: number
  /** The largest value of several runs. */
  readonly max?: number
}

/** One benchmark result. The published tables select their cells by name and product. */
export interface BenchResult extends Figure {
  /** What was measured, as a phrase: `one more Service among 10,000`. */
  readonly name: string
  /** @default 'Carillon' */
  readonly product?: string
  /** Unit of all values: `ms`, `µs`, `MB`, `/s`, `%`. */
  readonly unit: string
  /** The same result for another product, measured in the same run on the same machine. */
  readonly peer?: Figure & { readonly name: string }
  readonly note?: string
}

/** The `run` function that each file in bench/ exports. */
export type Bench = () => Promise<BenchResult[]>
