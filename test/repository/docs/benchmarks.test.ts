import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { expect, it } from 'vitest'

type Load = (topic: string) => object | undefined
interface Page {
  readonly tables: readonly { readonly topic: string }[]
}
interface Generator {
  readonly comparisonsPage: Page
  readonly measurementsPage: Page
  render(page: object, load: Load): string
  withHeadlines(readme: string, load: Load): string
}

const root = new URL('../../../', import.meta.url)
const { comparisonsPage, measurementsPage, render, withHeadlines } = (await import(
  new URL('scripts/lib/benchmarks/pages.mjs', root).href
)) as Generator

/** Loads these results for one topic, and none for the others. */
const only =
  (topic: string, ...results: readonly object[]): Load =>
  wanted =>
    wanted === topic
      ? { topic, date: '2026-01-01', machine: 'test', versions: ['carillon 1.2.3+1a2b3c4'], results }
      : undefined

const downtime = (product: string, value: number): object => ({
  name: 'link cut: downtime',
  product,
  value,
  unit: 'ms',
})
const downtimes = [downtime('Carillon', 204), downtime('MetalLB', 6230), downtime('MetalLB tuned', 310)]

it.each(readdirSync(new URL('bench/results', root)))('a benchmark writes bench/results/%s', file => {
  const { topic } = JSON.parse(readFileSync(new URL(`bench/results/${file}`, root), 'utf8'))
  expect(file).toBe(`${topic}.json`)
  expect(existsSync(new URL(`bench/${topic}.ts`, root)), `bench/${topic}.ts exists`).toBe(true)
})

it('stores the results of exactly the published tables', () => {
  const tables = [...comparisonsPage.tables, ...measurementsPage.tables]
  const stored = readdirSync(new URL('bench/results', root))
  expect(stored.sort()).toEqual(tables.map(({ topic }) => `${topic}.json`).sort())
})

it('shows runs, median and maximum, and omits the tables of topics without results', () => {
  const results = ['kill -9', 'link cut'].flatMap(name => [
    { name, value: 160, runs: 5, max: 190, unit: 'ms', peer: { name: 'etcd', value: 1200, runs: 5 } },
    { name, product: 'Carillon with a quorum', value: 1500, runs: 5, max: 1600, unit: 'ms' },
    { name, product: 'leased VIP', value: 600, runs: 5, max: 700, unit: 'ms' },
  ])
  const counts = ['terms lost in 10 minutes of busy cores', 'commits acknowledged by an old primary'].map(
    name => ({ name, product: 'leased VIP', value: 0, unit: '' }),
  )
  const page = render(measurementsPage, only('leaders', ...results, ...counts))
  expect(page).toContain('| link cut (ms) | 5 | 160 (190) | 1,500 (1,600) | 600 (700) | 1,200 |')
  expect(page).toContain('measured on 2026-01-01 with carillon 1.2.3+1a2b3c4')
  expect(page.match(/^## .*/gm)).toEqual(['## Leader failover'])
})

it('fails when a table names a result that is missing', () => {
  expect(() => render(comparisonsPage, only('metallb', ...downtimes))).toThrow(
    'no result "false failovers" for Carillon',
  )
  expect(() => render(comparisonsPage, only('metallb', ...downtimes.slice(0, 2)))).toThrow(
    'for MetalLB tuned',
  )
})

it('writes the README table only between its markers', () => {
  const load = only('metallb', ...downtimes)
  const readme = withHeadlines(
    'before\n<!-- benchmarks:start -->\nstale\n<!-- benchmarks:end -->\nafter\n',
    load,
  )
  expect(readme).toMatch(/^before\n.*\| 0\.2 s \| MetalLB: 6\.2 s; tuned: 0\.31 s \|.*\nafter\n$/s)
  expect(readme).not.toContain('stale')
  expect(withHeadlines(readme, load)).toBe(readme)
  expect(withHeadlines('no markers\n', load)).toBe('no markers\n')
})
