import { readdirSync, readFileSync } from 'node:fs'
import fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { parse } from 'yaml'

const at = (path: string): URL => new URL(`../../../${path}`, import.meta.url)
const script = (name: string) => import(at(`scripts/lib/${name}.mjs`).href)
const { Results } = await script('tally')
const { parts } = await script('suites')
const { narrowed, parseSelection } = await script('test-selection')
const files: { file: string; project: string }[] = await (await script('vitest')).testFiles()

function selected(...args: string[]): { runs: string[][]; scripts: object }[] {
  const { suites, patterns } = parseSelection(args)
  return narrowed(suites, patterns, files)
}

describe('suites', () => {
  it('every test file belongs to a suite', () => {
    const projects = selected('.test.ts').flatMap(({ runs }) => runs.flat())
    const covered = files.filter(({ project }) => projects.includes(project)).map(({ file }) => file)
    const all = readdirSync(at('test'), { withFileTypes: true })
      .filter(({ name }) => name !== 'node_modules')
      .flatMap(entry => {
        const path = `test/${entry.name}`
        return entry.isFile()
          ? [path]
          : readdirSync(at(path), { recursive: true }).map(name => `${path}/${name}`)
      })
    expect(all.filter(file => file.endsWith('.test.ts') && !covered.includes(file))).toEqual([])
  })

  it('the nightly workflow runs every part, and test/README.md describes it', () => {
    const { jobs } = parse(readFileSync(at('.github/workflows/full-suite.yml'), 'utf8'))
    expect(jobs.part.strategy.matrix.part).toEqual(Object.keys(parts))
    const guide = readFileSync(at('test/README.md'), 'utf8')
    expect(Object.keys(parts).filter(name => !guide.includes(`| \`${name}\` |`))).toEqual([])
  })

  it('a pattern searches all suites, runs each project once, and skips the repository checks', () => {
    expect(selected('/egress.test')).toMatchObject([
      { runs: [['unit']] },
      { runs: [['lab']] },
      { runs: [['dataplane']] },
    ])
    expect(selected('/egress.test')[0]?.scripts).toEqual({})
  })

  it('rejects a pattern that matches nothing, even alongside one that matches', () => {
    expect(() => selected('arp', 'no-such-file')).toThrow('No test file matches "no-such-file"')
    expect(() => selected('--part', 'k3s', 'egress')).toThrow('No test file matches "egress"')
  })

  it('lists the parts if none is named', () => {
    expect(() => selected('--part', 'host')).toThrow('Name a part: slow, simulation, lab, hosts,')
  })
})

describe('the summary', () => {
  const passing = { file: 'a', ms: 0, passed: 1, failed: [], skipped: [] }
  const findings = [{ name: 'b', reason: 'the cause' }]
  function summary(tallies: readonly object[], skippedIsFailed = false) {
    const results = new Results()
    results.add({ files: tallies, failed: [] })
    return results.summary({ skippedIsFailed })
  }

  it('names a failed test, which fails the run', () => {
    const { hasPassed, lines } = summary([{ ...passing, failed: findings }])
    expect([hasPassed, ...lines.slice(-2)]).toEqual([
      false,
      'Failed: b: the cause',
      '1 passed, 1 failed, 0 skipped',
    ])
  })

  it('accepts a skipped test, unless all tests are required or none ran', () => {
    const skipping = { ...passing, skipped: findings }
    expect(summary([skipping]).hasPassed).toBe(true)
    expect(summary([skipping], true).hasPassed).toBe(false)
    expect(summary([{ ...skipping, passed: 0 }]).hasPassed).toBe(false)
  })

  it('lists the 20 slowest files', () => {
    const { lines } = summary(
      Array.from({ length: 30 }, (_, i) => ({ ...passing, file: `f${i}`, ms: i * 1000 })),
    )
    expect([lines[1], lines[20], lines.length]).toEqual(['   29.0 s  f29', '   10.0 s  f10', 22])
  })
})

describe('property tests', () => {
  it('a failing property reports the seed of the run', () => {
    const property = fc.property(fc.nat(), () => false)
    expect(() => fc.assert(property)).toThrow(`{ seed: ${process.env.CARILLON_SEED ?? 1},`)
  })

  it('a property fails if it ran no case', () => {
    const property = fc.property(fc.nat(), () => true)
    expect(() => fc.assert(property, { numRuns: 0 })).toThrow('ran no case')
  })
})
