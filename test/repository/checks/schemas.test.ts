import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { KubeApiServer, type NewObject } from '@carillon/test-apiserver'
import { describe, expect, it } from 'vitest'
import { rendered } from '../../support/api-server/chart.ts'
import type { Json } from '../../support/api-server/json.ts'
import { kustomized, objectsOf, withComponents } from '../../support/api-server/kustomize.ts'
import { noClusterPrograms } from '../../support/cluster-programs.ts'
import { isPublished, schemaProblems, unknownFields } from '../../support/kubernetes-schemas.ts'

const root = fileURLToPath(new URL('../../../', import.meta.url))
const monitoring = { enabled: true, podMonitor: { enabled: true }, prometheusRule: { enabled: true } }

const secure = { enabled: true, secretName: 'certificates', reader: { serviceAccount: 'prometheus' } }

let known: readonly NewObject[] | undefined

/** Returns every distinct object that the overlays, components and chart in deploy/ render. */
function all(): readonly NewObject[] {
  if (known !== undefined) return known
  const objects = [
    ...[
      'base',
      'overlays/l2-only',
      'overlays/bgp',
      'overlays/existing-metallb',
      'overlays/openelb',
      'overlays/servicelb',
    ].flatMap(kustomized),
    ...withComponents('metrics', 'network-policy'),
    ...withComponents('metrics-secure'),
    ...rendered(),
    ...rendered(everything),
    ...rendered({ metrics: { ...monitoring, secure } }),
    ...rendered({ webhooks: { enabled: false }, speaker: { gossip: { enabled: false } } }),
  ]
  known = [...new Map(objects.map(one => [JSON.stringify(one), one])).values()]
  return known
}

const isForPrometheus = ({ apiVersion }: NewObject): boolean => apiVersion.startsWith('monitoring.')

const everything = {
  image: { pullPolicy: 'Always' },
  imagePullSecrets: [{ name: 'registry' }],
  controller: {
    tolerations: [{ key: 'a', operator: 'Exists', effect: 'NoExecute', tolerationSeconds: 5 }],
    podAnnotations: { a: 'b' },
    affinity: { podAntiAffinity: {} },
  },
  speaker: {
    bgp: { listen: '0.0.0.0' },
    excludeInterfaces: ['^docker'],
    maxUnavailable: '10%',
    gossip: { config: { probeTimeout: '1s' } },
  },
  bgpPasswords: { tor: 'secret' },
  webhooks: { certificates: { secretName: 'certificates', annotations: { a: 'b' } } },
  metrics: { ...monitoring, podMonitor: { enabled: true, interval: '30s', labels: { a: 'b' } } },
  networkPolicy: { enabled: true },
}

describe('objects rendered from deploy/', () => {
  it('all objects match the published schemas of Kubernetes and the Prometheus operator', async context => {
    context.skip(noClusterPrograms !== undefined, noClusterPrograms)
    expect(all().every(isPublished)).toBe(true)
    expect(await schemaProblems(all())).toEqual([])
  })

  it('no object has a field that is unknown to the Prometheus operator', context => {
    context.skip(noClusterPrograms !== undefined, noClusterPrograms)
    const monitors = all().filter(isForPrometheus)
    expect(monitors.length).toBeGreaterThan(3)
    expect(unknownFields(monitors)).toEqual([])
  })

  it('the schema checks detect an unknown field and a missing field', async () => {
    const monitor: Json = {
      apiVersion: 'monitoring.coreos.com/v1',
      kind: 'PodMonitor',
      metadata: { name: 'x' },
      spec: { selector: {}, podMetricsEndpoints: [{ prot: 'metrics' }] },
    }
    const account: Json = {
      apiVersion: 'apps/v1',
      kind: 'DaemonSet',
      metadata: { name: 'y' },
      spec: { selector: {}, template: { spec: { containers: [{ image: 'z' }] } } },
    }
    expect(unknownFields([monitor])).toEqual([expect.stringContaining(`'"prot"' does not exist`)])
    expect(await schemaProblems([account])).toEqual([
      expect.stringContaining('must have required property name'),
    ])
  })

  it('the API server accepts every field of every object', async context => {
    context.skip(noClusterPrograms !== undefined, noClusterPrograms)
    await using server = await KubeApiServer.start()
    const tried = all().filter(one => !isForPrometheus(one) && one.kind !== 'Namespace')
    for (const namespace of ['metallb-system', 'carillon-system']) {
      await server.store.create({ apiVersion: 'v1', kind: 'Namespace', metadata: { name: namespace } })
    }
    expect(await server.store.apply(tried)).toHaveLength(tried.length)
  })
})

/** Returns the YAML code blocks of a Markdown file. */
const blocks = (path: string): readonly string[] =>
  [...readFileSync(join(root, path), 'utf8').matchAll(/^```yaml\n([\s\S]*?)^```/gm)].map(
    match => match[1] ?? '',
  )

describe('YAML examples in the docs', () => {
  it('every example object matches its CRD or published schema', async () => {
    await using server = await KubeApiServer.start()
    await server.store.create({ apiVersion: 'v1', kind: 'Namespace', metadata: { name: 'metallb-system' } })
    for (const file of readdirSync(join(root, 'deploy/crds')).filter(name => name.endsWith('.yaml'))) {
      const [definition] = objectsOf(readFileSync(join(root, 'deploy/crds', file), 'utf8')) as [Json]
      delete definition.spec.conversion
      await server.store.create(definition)
    }
    const shown = readdirSync(join(root, 'docs'), { recursive: true, encoding: 'utf8' })
      .filter(name => name.endsWith('.md'))
      .flatMap(name => blocks(join('docs', name)))
      .flatMap(objectsOf)
      .filter(one => typeof one === 'object' && one.kind !== undefined && one.apiVersion !== undefined)
      .filter(({ apiVersion }) => /^(v1$|metallb\.io\/)/.test(apiVersion))
    expect(shown.length).toBeGreaterThan(3)
    await server.store.apply(shown)
    const others = shown.filter(isPublished)
    expect([...(await schemaProblems(others)), ...unknownFields(others)]).toEqual([])
  })

  it('the chart accepts the example values in its README', context => {
    context.skip(noClusterPrograms !== undefined, noClusterPrograms)
    const shown = blocks('deploy/helm/carillon/README.md').flatMap(objectsOf)
    expect(shown.length).toBeGreaterThan(0)
    for (const values of shown) rendered(values)
  })
})

describe('Prometheus alerts', () => {
  const rules = (): Json => withComponents('metrics').find(({ kind }) => kind === 'PrometheusRule') as Json
  it('alerts refer only to metrics that exist', context => {
    context.skip(noClusterPrograms !== undefined, noClusterPrograms)
    const expressions: readonly string[] = rules().spec.groups.flatMap((group: Json) =>
      group.rules.map((rule: Json) => rule.expr),
    )
    const asked = new Set(expressions.flatMap(text => text.match(/\b(metallb|carillon)_\w+/g) ?? []))
    const sources = readdirSync(join(root, 'packages'), { recursive: true, encoding: 'utf8' })
      .filter(name => /^[^/]+\/src\/.*\.ts$/.test(name) && !name.endsWith('.test.ts'))
      .map(name => readFileSync(join(root, 'packages', name), 'utf8'))
      .join('')
    expect([...asked].filter(name => !sources.includes(`'${name}'`))).toEqual([])
  })
})
