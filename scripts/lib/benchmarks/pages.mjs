import { readFileSync } from 'node:fs'
import { at } from '../project.mjs'
import { comparisons, headlines } from './comparisons.mjs'
import { measurements } from './measurements.mjs'
import { findFigure, formatNumber, storedMeasurement } from './results.mjs'

/** @import { Measurement, ProductFigure } from './results.mjs' */
/** @typedef {(topic: string) => Measurement | undefined} Load */

/**
 * @typedef {object} Row
 * @property {string} name the name of the result
 * @property {string} [label] the row's heading, if it differs from the name
 * @property {string[]} [only] the products that have this result, if not all of the table's do
 * @property {string} [notesLabel] lists the note of each product's result below the table, after this text and the product
 */

/**
 * A table whose topic has no result file is omitted. Any other missing result is an error.
 *
 * @typedef {object} Table
 * @property {string} title
 * @property {string} topic
 * @property {string} method
 * @property {string[]} products one column each
 * @property {Row[]} rows
 */

/**
 * @typedef {object} Page
 * @property {string} introduction
 * @property {Table[]} tables
 * @property {string} results the path from the page to bench/results
 */

const generated = '<!-- Generated from bench/results by `npm run generate`: do not edit. -->'

/** @type {Page} */
export const comparisonsPage = {
  tables: comparisons,
  results: '../bench/results',
  introduction: `# Benchmarks

${generated}

This page compares Carillon with other products, each pair in one run. Each table names the version and the commit that it measured.
[More measurements](../bench/README.md) cover random faults, an Ingress controller, large clusters and the library.

A cell is the median, with the maximum in parentheses where it was recorded. Hosts are network namespaces of one machine, kube-proxy uses
iptables, and settings are the defaults unless stated. \`npm run bench -- <topic>\` repeats a measurement; the topic's file has more results.`,
}

/** @type {Page} */
export const measurementsPage = {
  tables: measurements,
  results: 'results',
  introduction: `# More measurements

${generated}

The [benchmarks](../docs/benchmarks.md) have the main comparisons with other products, and explain the cells.

\`npm run bench -- <topic>\` repeats a measurement, and \`--write\` publishes it. With \`--baseline\`, the previous release is measured in the
same run, and the topic's file has its results under \`baseline\`.

The following topics have no published figures. Run one with \`--baseline\` after a change to its subject. Its file, \`bench/<topic>.ts\`, has the
method and the settings.

| topic | subject |
|---|---|
| \`embedded\` | the failover of \`createSpeaker\`, also while the program blocks its main thread |
| \`clients\` | Pod failover |
| \`speed\`, \`dsr-rules\` | the throughput of DSR beside kube-proxy, and the cost of updating its rules |
| \`kubernetes\`, \`api-load\` | 10,000 Services, and the load on the API server with 5,000 Nodes |
| \`routed\`, \`false-ranks\` | a routed VIP beside BIRD, and \`rankRoutes\` on busy hosts |
| \`gateway\` | a firewall pair with NAT and one public IP, beside keepalived |
| \`growth\` | the CPU time of each command for each feature of a host's files, with up to 10,000 entries |
| \`pgbench\` | a leased VIP under full load |
| \`simulation\` | gossip among 1,000 simulated members |`,
}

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
 * Returns the section of a table, or undefined if its topic has no results.
 *
 * @param {Table} table
 * @param {string} results the path to the result files
 * @param {Load} load
 */
function section({ title, topic, method, products, rows }, results, load) {
  const measurement = load(topic)
  if (measurement === undefined) return undefined

  const head = `${line(['', 'runs', ...products])}\n|---|--:|${'--:|'.repeat(products.length)}`
  const paragraphs = [
    `## ${title}`,
    method,
    [head, ...rows.map(row => tableRow(row, products, measurement))].join('\n'),
    rows.flatMap(row => noteItems(row, products, measurement)).join('\n'),
    origin(measurement, results),
  ]
  return paragraphs.filter(text => text !== '').join('\n\n')
}

/**
 * Describes when, where and with which versions a topic was measured.
 *
 * @param {Measurement} measurement
 * @param {string} results the path to the result files
 */
function origin({ topic, date, machine, versions }, results) {
  // Omit the build suffixes of the kernel and of Debian packages; the topic's file has the full versions.
  const shortMachine = machine.replace(/(Linux [\d.]+)\S*/, '$1')
  const shortVersions = versions.map(version =>
    version.startsWith('carillon ') ? version : version.replace(/ (?:\d+:)?([\d.]+)\S*$/, ' $1'),
  )
  return `Topic [${topic}](${results}/${topic}.json), measured on ${date} with ${shortVersions.join(', ')}; ${shortMachine}.`
}

/**
 * @param {Page} page
 * @param {Load} load
 */
export function render({ introduction, tables, results }, load) {
  const sections = tables.flatMap(table => section(table, results, load) ?? [])
  return `${[introduction, ...sections].join('\n\n')}\n`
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
  const head = [line(["Median after a node's link is cut", 'Carillon', 'Compared with']), '|---|---|---|']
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
    ['docs/benchmarks.md', render(comparisonsPage, storedMeasurement)],
    ['bench/README.md', render(measurementsPage, storedMeasurement)],
    ['README.md', withHeadlines(readFileSync(at('README.md'), 'utf8'), storedMeasurement)],
  ])
