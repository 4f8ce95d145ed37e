import { expect, it } from 'vitest'
import { generateHistory } from './history.ts'
import type { Comparison, Observation } from './observation.ts'
import { resultsOf } from './results.ts'

const outage = (clientMs: number, routerMs = clientMs): Observation => ({
  outages: { 'Linux client': [{ from: 0, to: clientMs }], router: [{ from: 0, to: routerMs }] },
  splitBrain: [],
})

const comparison = (seed: number, carillon: Observation): Comparison => ({
  history: generateHistory(seed),
  observations: { Carillon: carillon, 'keepalived 1': outage(3000), 'keepalived 0.1': outage(400) },
})

const results = resultsOf([comparison(1, outage(900)), comparison(2, outage(200, 1600))])

it('reports the total and the worst outage over all histories', () => {
  const router = results.filter(({ name, product }) => product === 'Carillon' && name.startsWith('router'))
  expect(router.map(({ value }) => value)).toEqual([2.5, 1.6])
})

it('names the histories that Carillon loses by more than 0.5 s for either client', () => {
  expect(results.filter(({ name }) => name === 'histories that Carillon loses')).toMatchObject([
    { product: 'keepalived 1', value: 0, note: 'none' },
    { product: 'keepalived 0.1', value: 1, note: 'seed 2 (1.20 s)' },
  ])
})
