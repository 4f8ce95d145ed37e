import { collect } from '@carillon/core'
import { ManifestReader } from '@carillon/core/unstable'
import { parseConfig } from '@carillon/model/unstable'
import { expect, it } from 'vitest'
import {
  broken,
  edited,
  half,
  initialState,
  manifestsOf,
  routesOf,
} from '../../namespaces/soak/desired-state.ts'

const nodes = ['node-a', 'node-b', 'node-c', 'node-d', 'node-e']
const choices = [0, 1, 2, 3, 4, 5]
const text = manifestsOf(initialState(nodes), nodes)

// Shared, so that its cache limits the cost of each edit to the changed documents, as in a speaker.
const reader = new ManifestReader()

/** Returns the error messages for the manifests. */
function errors(manifests: string): readonly string[] {
  const documents = reader.read([{ path: 'cluster.yaml', text: manifests }])
  const snapshot = collect(
    documents.flatMap(({ resources }) => resources),
    documents.flatMap(({ problems }) => problems),
  )
  return [...snapshot.problems, ...parseConfig(snapshot).problems]
    .filter(({ severity }) => severity === 'error')
    .map(({ message }) => message)
}

it('the soak manifests request 1,000 IPs, and every edit is valid and changes them', {
  timeout: 120_000,
}, () => {
  const { lan, routed, someRouted } = initialState(nodes)
  expect(new Set([...lan, ...routed, ...someRouted]).size).toBe(1000)
  expect(errors(text)).toEqual([])
  for (const choice of choices) {
    const other = manifestsOf(edited(initialState(nodes), nodes, choice), nodes)
    expect(errors(other), `edit ${choice}`).toEqual([])
    expect(other).not.toBe(text)
  }
})

it('every broken or truncated edit is rejected', { timeout: 120_000 }, () => {
  for (const choice of choices) {
    expect(errors(broken(text, choice)), `broken ${choice}`).not.toEqual([])
    expect(errors(half(text, choice)), `half ${choice}`).not.toEqual([])
  }
})

it('three of the five nodes advertise the additional routes', () => {
  const wanted = initialState(nodes)
  expect(nodes.map(node => routesOf(wanted, node).length)).toEqual([250, 250, 250, 125, 125])
})
