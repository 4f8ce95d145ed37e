import { describe, expect, it } from 'vitest'
import { collect } from '../collect.ts'
import type { Problem } from '../problem.ts'
import { parseResource } from '../resources/parse.ts'
import type { Snapshot } from '../snapshot.ts'
import { parseConfig } from './parse-config.ts'
import { missingNodes, strayObjects, unannouncedPools } from './references.ts'

const hostname = 'kubernetes.io/hostname'
const node = (name: string, labels: object = {}, kind = 'Node'): object => ({
  apiVersion: 'v1',
  kind,
  metadata: { name, labels },
})
const own = (kind: string, name: string, spec: object = {}, namespace?: string): object => ({
  apiVersion: 'metallb.io/v1beta1',
  kind,
  metadata: { name, ...(namespace && { namespace }) },
  spec,
})
const pool = (name: string, addresses: readonly string[], namespace?: string): object =>
  own('IPAddressPool', name, { addresses }, namespace)

function snapshotOf(...objects: readonly object[]): Snapshot {
  const parsed = objects.flatMap(object => parseResource(object) ?? [])
  return collect(
    parsed.flatMap(({ resource }) => resource ?? []),
    parsed.flatMap(({ problems }) => problems),
  )
}

const said = (problems: readonly Problem[]): readonly string[] =>
  problems.map(({ kind, name, field, code }) => [kind, name, field, code].filter(Boolean).join(' '))

describe('a Node that does not exist', () => {
  const on = (selector: object): object => own('L2Advertisement', 'lan', { nodeSelectors: [selector] })
  const byLabel = on({ matchLabels: { [hostname]: 'node-b' } })
  const atLabel =
    'L2Advertisement lan spec.nodeSelectors[0].matchLabels["kubernetes.io/hostname"] missingObject'

  it.each([
    ['by its label', byLabel, atLabel],
    [
      'as one of several',
      on({ matchExpressions: [{ key: hostname, operator: 'In', values: ['node-a', 'node-b'] }] }),
      'L2Advertisement lan spec.nodeSelectors[0].matchExpressions[0].values[1] missingObject',
    ],
  ])('is reported if a selector names it %s', (_, advertisement, problem) => {
    expect(said(missingNodes(snapshotOf(node('node-a'), advertisement)))).toEqual([problem])
  })

  it('is reported with a suggestion if it is listed as alive', () => {
    const [problem, ...others] = missingNodes(snapshotOf(node('node-a')), ['node-a', 'Node-A'])
    expect(others).toEqual([])
    expect(problem).toMatchObject({ kind: 'Node', name: 'Node-A', code: 'missingObject' })
    expect(problem?.message).toContain('did you mean "node-a"?')
  })

  it('is not reported if a Node has it as its hostname label', () => {
    expect(missingNodes(snapshotOf(node('a', { [hostname]: 'node-b' }), byLabel))).toEqual([])
  })

  it('is not reported if the manifests have no Node, or an unreadable Node', () => {
    expect(missingNodes(snapshotOf(byLabel), ['node-a'])).toEqual([])
    expect(missingNodes(snapshotOf(node('node-a'), node('NODE_B'), byLabel))).toEqual([])
  })
})

it('warns about an object outside the most common namespace', () => {
  const pools = ['metallb-system', 'default', undefined].map((namespace, i) =>
    pool(`p${i}`, [`192.0.2.${i}/32`], namespace),
  )
  expect(said(strayObjects(snapshotOf(...pools)))).toEqual(['IPAddressPool p1 metadata.namespace noEffect'])
  expect(strayObjects(snapshotOf(...pools.slice(1)))).toEqual([])
})

it('warns about a pool that no advertisement selects, unless an advertisement is unreadable', () => {
  const pools = [pool('a', ['192.0.2.0/32']), pool('b', ['192.0.2.1/32'])]
  const unannounced = (...objects: readonly object[]): readonly string[] => {
    const { config, problems } = parseConfig(snapshotOf(...pools, ...objects))
    return said(unannouncedPools(config, problems))
  }
  expect(unannounced(own('L2Advertisement', 'lan', { ipAddressPools: ['a'] }))).toEqual([
    'IPAddressPool b notAnnounced',
  ])
  expect(unannounced(own('BGPAdvertisement', 'all'))).toEqual([])
  expect(unannounced(own('L2Advertisement', 'lan', { ipAddressPools: 7 }))).toEqual([])
})
