import { Stop } from './run.mjs'
import { deterministic, parts } from './suites.mjs'

/** @import { Suite } from './suites.mjs' */

const flags = ['--part', '--newest-kubernetes']
const kernelOption = '--kernel='

/**
 * Parses the arguments of scripts/test.mjs.
 * @param {readonly string[]} args
 */
export function parseSelection(args) {
  const words = args.filter(arg => !flags.includes(arg) && !arg.startsWith(kernelOption))
  const unknown = words.find(word => word.startsWith('-'))
  if (unknown !== undefined) throw new Stop(`Unknown option ${unknown}.`, 2)
  const isPart = args.includes('--part')
  const kernel = args.findLast(arg => arg.startsWith(kernelOption))?.slice(kernelOption.length) ?? 'bookworm'
  const options = { isPart, kernel, newestKubernetes: args.includes('--newest-kubernetes') }
  if (!isPart)
    return { ...options, patterns: words, suites: words.length === 0 ? [deterministic] : eachProjectOnce() }
  /** @param {string} word */
  const named = word =>
    Object.entries(parts).flatMap(([name, part]) => ([name, 'all'].includes(word) ? [part] : []))
  const suites = words.flatMap(named)
  if (suites.length === 0) throw new Stop(`Name a part: ${Object.keys(parts).join(', ')}, or all.`, 2)
  return { ...options, patterns: words.filter(word => named(word).length === 0), suites }
}

/**
 * All suites with fixed seeds, without the runs that repeat an earlier suite.
 * @returns {Suite[]}
 */
function eachProjectOnce() {
  return [deterministic, ...Object.values(parts)].map((suite, index, all) => {
    const earlier = all.slice(0, index).flatMap(({ runs }) => runs.flat())
    const runs = suite.runs.map(projects => projects.filter(project => !earlier.includes(project)))
    return { ...suite, runs, isRandom: false }
  })
}

/**
 * Reduces suites to the projects with a file that matches a pattern, and drops their scripts.
 * @param {readonly Suite[]} suites
 * @param {readonly string[]} patterns parts of paths; like vitest, this ignores case
 * @param {readonly { file: string, project: string }[]} files
 * @returns {Suite[]}
 * @throws {Stop} if a pattern matches no file
 */
export function narrowed(suites, patterns, files) {
  const available = suites.flatMap(({ runs }) => runs.flat())
  const matched = patterns.flatMap(pattern => {
    const part = pattern.toLowerCase().replace(/^\.\//, '')
    const found = files.filter(
      ({ file, project }) => available.includes(project) && file.toLowerCase().includes(part),
    )
    if (found.length === 0) throw new Stop(`No test file matches "${pattern}".`)
    return found.map(({ project }) => project)
  })
  return suites.flatMap(suite => {
    const runs = suite.runs
      .map(projects => projects.filter(project => matched.includes(project)))
      .filter(projects => projects.length > 0)
    return runs.length === 0 ? [] : [{ ...suite, runs, scripts: {} }]
  })
}
