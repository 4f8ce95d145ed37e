import { readFileSync } from 'node:fs'
import { findFigure, formatNumber, storedMeasurement } from './bench-results.mjs'
import { headlines, tables } from './benchmark-tables.mjs'
import { at } from './project.mjs'

/** @import { Measurement, ProductFigure } from './bench-results.mjs' */
/** @import { Row, Table } from './benchmark-tables.mjs' */
/** @typedef {(topic: string) => Measurement | undefined} Load */

const introduction = `# Benchmarks

<!-- Generated from docs/benchmarks/*.json by \`npm run generate\`: do not edit. -->

A cell is the median, with the maximum in parentheses where it was recorded. Hosts are network namespaces of one machine, kube-proxy uses
iptables, and settings are the defaults unless stated. \`npm run bench -- <topic>\` repeats a measurement; the topic's file has more results.
With \`--baseline\`, the previous release is measured in the same run, and the file has its results under \`baseline\`.`

const readmeTable = /(?<=<!-- benchmarks:start -->\n).*?(?=<!-- benchmarks:end -->)/s

const readmeHeadline = /(?<=<!-- headline:start -->).*?(?=<!-- headline:end -->)/s

/** @param {string[]} cells */
const line = cells => `| ${cells.join(' | ')} |`

/** @param {ProductFigure | undefined} figure */
function cell(figure) {
  if (figure === undefined) return ''
  const { value, max, runs = 1 } = figure
  return max === undefined || runs === 1
    ? formatNumber(value)
    : `${formatNumber(value)} (${formatNumber(max)})`
}

/**
 * @param {Row} row
 * @param {string[]} products
 * @param {Measurement} measurement
 */
function tableRow({ name, label = name, only }, products, measurement) {
  const figures = products.map(product =>
    (only ?? products).includes(product) ? findFigure(measurement, name, product) : undefined,
  )
  const present = figures.filter(figure => figure !== undefined)
  const runs = present.map(figure => figure.runs ?? 1)
  const { unit } = present[0]
  return line([
    unit === '' ? label : `${label} (${unit})`,
    new Set(runs).size === 1 ? `${runs[0]}` : runs.join(', '),
    ...figures.map(cell),
  ])
}

/**
 * Returns one list item for each product of a row, with the note of its result.
 *
 * @param {Row} row
 * @param {string[]} products
 * @param {Measurement} measurement
 */
function noteItems({ name, only, notesLabel }, products, measurement) {
  if (notesLabel === undefined) return []
  return (only ?? products).map(
    product => `- ${notesLabel} ${product}: ${findFigure(measurement, name, product).note}.`,
  )
}

/**
 * Returns the section of a table and the measurements that it shows.
 *
 * @param {Table} table
 * @param {Load} load
 */
function section({ title, topic, method, products, rows }, load) {
  const shown = rows.flatMap(row => {
    const measurement = load(row.topic ?? topic)
    if (!measurement) return []
    return [
      {
        measurement,
        text: tableRow(row, products, measurement),
        notes: noteItems(row, products, measurement),
      },
    ]
  })
  const topics = new Set(shown.map(({ measurement }) => measurement.topic))
  const links = [...topics].map(name => `[${name}](benchmarks/${name}.json)`).join(', ')
  const head = `${line(['', 'runs', ...products])}\n|---|--:|${'--:|'.repeat(products.length)}`
  const items = shown.flatMap(({ notes }) => notes)
  const list = items.length === 0 ? '' : `\n\n${items.join('\n')}`
  return {
    measurements: shown.map(({ measurement }) => measurement),
    text: `## ${title}\n\n${method} Topic: ${links}.\n\n${head}\n${shown.map(({ text }) => text).join('\n')}${list}`,
  }
}

/**
 * Describes when, where and with which versions the results were measured.
 *
 * @param {Measurement[]} measurements
 */
function environment(measurements) {
  // Omit the build suffixes of the kernel and of Debian packages; each topic's file has the full versions.
  const machines = new Set(measurements.map(({ machine }) => machine.replace(/(Linux [\d.]+)\S*/, '$1')))
  const versions = new Set(
    measurements.flatMap(({ versions: all }) =>
      all.map(version => version.replace(/ (?:\d+:)?([\d.]+)\S*$/, ' $1')),
    ),
  )
  const dates = measurements.map(({ date }) => date).sort()
  const period = dates[0] === dates.at(-1) ? `on ${dates[0]}` : `from ${dates[0]} to ${dates.at(-1)}`
  return `Measured ${period}: ${[...machines].join('; ')}.\nVersions: ${[...versions].join(', ')}.`
}

/**
 * Renders docs/benchmarks.md.
 *
 * @param {Load} load
 */
export function benchmarksPage(load) {
  const sections = tables
    .map(table => section(table, load))
    .filter(({ measurements }) => measurements.length > 0)
  const measurements = sections.flatMap(part => part.measurements)
  const parts = sections.length === 0 ? [] : [environment(measurements), ...sections.map(({ text }) => text)]
  return `${[introduction, ...parts].join('\n\n')}\n`
}

/**
 * Replaces the text between the README's markers with the table of failover times. A README without markers is returned unchanged.
 *
 * @param {string} readme
 * @param {Load} load
 */
export function withHeadlines(readme, load) {
  const rows = headlines.flatMap(({ label, topic, name, peers }) => {
    const measurement = load(topic)
    if (!measurement) return []
    /** @param {string} product */
    const seconds = product => inSeconds(findFigure(measurement, name, product))
    const others = Object.entries(peers).map(([product, text]) => `${text}: ${seconds(product)}`)
    return [line([label, seconds('Carillon'), others.join('; ')])]
  })
  const head = [
    line(["Median after a node's link is cut", 'Carillon, default settings', 'Compared with']),
    '|---|---|---|',
  ]
  return readme
    .replace(readmeHeadline, () => headlineSentence(load))
    .replace(readmeTable, () => (rows.length === 0 ? '' : `\n${[...head, ...rows].join('\n')}\n\n`))
}

/** @param {ProductFigure} figure in milliseconds */
const inSeconds = ({ value }) => `${Number((value / 1000).toPrecision(2))} s`

/**
 * The first headline, for the opening of the README.
 *
 * @param {Load} load
 */
function headlineSentence(load) {
  const [{ topic, name }] = headlines
  const measurement = load(topic)
  if (!measurement) return ''
  const [ours, theirs] = ['Carillon', 'MetalLB'].map(product =>
    inSeconds(findFigure(measurement, name, product)),
  )
  return `**When a node's link is cut, its VIP is back in ${ours};** MetalLB's defaults [take ${theirs}](#failover-times).`
}

/** Returns the text of the files that show stored results, by path. */
export const benchmarkFiles = () =>
  new Map([
    ['docs/benchmarks.md', benchmarksPage(storedMeasurement)],
    ['README.md', withHeadlines(readFileSync(at('README.md'), 'utf8'), storedMeasurement)],
  ])
