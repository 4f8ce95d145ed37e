import { existsSync } from 'node:fs'
import { at, readJson } from '../project.mjs'

/** @import { BenchResult, Figure } from '../../../bench/support/result.ts' */

/**
 * One run of a topic, as stored in bench/results.
 *
 * @typedef {object} Measurement
 * @property {string} topic
 * @property {string} date
 * @property {string} machine
 * @property {string[]} versions
 * @property {NodeJS.ProcessEnv} settings
 * @property {BenchResult[]} results
 * @property {BenchResult[]} [baseline] the results of the previous release in the same run
 */

/** @typedef {Figure & { name: string, product: string, unit: string, note?: string }} ProductFigure */

/** @param {string} topic */
export const resultFile = topic => at('bench/results', `${topic}.json`)

/**
 * Returns the stored results of a topic, or undefined if it has no result file.
 *
 * @param {string} topic
 * @returns {Measurement | undefined}
 */
export const storedMeasurement = topic =>
  existsSync(resultFile(topic)) ? readJson(resultFile(topic)) : undefined

/**
 * Returns one figure per result and product: a result with a peer yields two.
 *
 * @param {BenchResult[]} results
 * @returns {ProductFigure[]}
 */
export const figuresOf = results =>
  results.flatMap(({ peer, product = 'Carillon', ...own }) => [
    { ...own, product },
    ...(peer ? [{ ...peer, name: own.name, product: peer.name, unit: own.unit }] : []),
  ])

/**
 * Returns the figure of one product. Throws if it is missing.
 *
 * @param {Measurement} measurement
 * @param {string} name
 * @param {string} product
 */
export function findFigure({ topic, results }, name, product) {
  const found = figuresOf(results).find(figure => figure.name === name && figure.product === product)
  if (!found) throw new Error(`bench/results/${topic}.json has no result "${name}" for ${product}`)
  return found
}

/**
 * Formats a number: three significant digits below 100, otherwise rounded to an integer.
 *
 * @param {number} value
 */
export function formatNumber(value) {
  const short = Math.abs(value) >= 100 ? Math.round(value) : Number(value.toPrecision(3))
  return short.toLocaleString('en')
}
