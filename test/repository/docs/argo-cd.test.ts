import { readFileSync } from 'node:fs'
import { FakeClock } from '@carillon/core/testing'
import { KubeApiServer, type KubeObject } from '@carillon/test-apiserver'
import { beforeEach, expect, it } from 'vitest'
import { parse } from 'yaml'
import { rendered } from '../../support/api-server/chart.ts'
import { ControllerWebhooks } from '../../support/api-server/hooks.ts'
import type { Json } from '../../support/api-server/json.ts'
import { kustomized } from '../../support/api-server/kustomize.ts'
import { until } from '../../support/api-server/until.ts'
import { noClusterPrograms } from '../../support/cluster-programs.ts'

interface Ignored {
  readonly group: string
  readonly kind: string
  readonly name: string
  readonly jsonPointers: readonly string[]
}

const page = readFileSync(new URL('../../../docs/kubernetes/install.md', import.meta.url), 'utf8')
const [, snippet = ''] = /```yaml\n(ignoreDifferences:\n.*?)```/s.exec(page) ?? []
const { ignoreDifferences } = parse(snippet) as { readonly ignoreDifferences: readonly Ignored[] }

const namespace = 'metallb-system'

/** Returns a copy of the object without server-managed metadata and without the fields that `ignored` lists. */
function compared(object: KubeObject | undefined, ignored: readonly Ignored[]): Json {
  const copy: Json = structuredClone(object)
  delete copy.metadata.resourceVersion
  delete copy.metadata.generation
  delete copy.metadata.managedFields
  for (const { group, kind, name, jsonPointers } of ignored)
    if (copy.apiVersion.startsWith(`${group}/`) && copy.kind === kind && copy.metadata.name === name)
      for (const pointer of jsonPointers) {
        const path = pointer.split('/').slice(1)
        const last = path.pop() ?? ''
        delete path.reduce((value, key) => value?.[key] ?? {}, copy)[last]
      }
  return copy
}

beforeEach(context => context.skip(noClusterPrograms !== undefined, noClusterPrograms))

it.each([
  ['the chart', () => rendered()],
  ['kustomize', () => kustomized('base')],
])(
  'after installing with %s, controllers change only the fields in the documented Argo CD ignoreDifferences',
  async (_, objects) => {
    await using server = await KubeApiServer.start()
    const { store } = server
    const installed = objects().map(object => ({ ...object, name: object.metadata?.name ?? '' }))
    if (!installed.some(({ kind }) => kind === 'Namespace'))
      await store.create({ apiVersion: 'v1', kind: 'Namespace', metadata: { name: namespace } })
    for (const object of objects()) await store.create(object)
    const read = (): Promise<readonly (KubeObject | undefined)[]> =>
      Promise.all(installed.map(object => store.get({ ...object, ...object.metadata, name: object.name })))
    const before = await read()
    const clock = new FakeClock(new Date())
    await using _hooks = await ControllerWebhooks.start(server.kubeconfig(), namespace, {
      clock,
      webhooks: { namespace },
    })
    // The webhooks fail open for the first 30 s.
    clock.advance(30_000)
    await until(() => clock.pending === 1)
    const after = await read()
    const changed = (ignored: readonly Ignored[]): readonly string[] =>
      installed.flatMap(({ name }, i) =>
        JSON.stringify(compared(before[i], ignored)) === JSON.stringify(compared(after[i], ignored))
          ? []
          : name,
      )
    expect(changed([]).toSorted()).toEqual(ignoreDifferences.map(({ name }) => name).toSorted())
    expect(changed(ignoreDifferences)).toEqual([])
  },
)
