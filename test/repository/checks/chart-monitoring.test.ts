import { realpathSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, relative } from 'node:path'
import { beforeEach, describe, expect, it } from 'vitest'
import { parse } from 'yaml'
import { chartFolder, rendered } from '../../support/api-server/chart.ts'
import type { Json } from '../../support/api-server/json.ts'
import { kustomizedFiles } from '../../support/api-server/kustomize.ts'
import { noClusterPrograms } from '../../support/cluster-programs.ts'
import { snippets } from '../docs/support/snippets.ts'

beforeEach(context => context.skip(noClusterPrograms !== undefined, noClusterPrograms))

const ofKind = (objects: readonly Json[], kind: string): Json => objects.find(one => one.kind === kind)
const nodeLabel = { sourceLabels: ['__meta_kubernetes_pod_node_name'], targetLabel: 'node' }
const jobName = { targetLabel: 'job', replacement: 'metallb' }

/** The Pod metadata of each workload, by name. */
const pods = (values: object): Json =>
  Object.fromEntries(
    rendered(values)
      .filter(({ kind }) => kind === 'Deployment' || kind === 'DaemonSet')
      .map(({ metadata, spec }: Json) => [metadata.name, spec.template.metadata]),
  )

const groups = (values: object): Json[] =>
  ofKind(
    rendered({ metrics: { enabled: true, prometheusRule: { enabled: true, ...values } } }),
    'PrometheusRule',
  ).spec.groups
const rules = (values: object): Json[] => groups(values).flatMap(group => group.rules)

describe('monitoring with the Helm chart', () => {
  it.for([false, true])('passes the job label and relabelings on (secure: %s)', enabled => {
    const metricRelabelings = [{ action: 'labeldrop', regex: 'pod' }]
    const podMonitor = { enabled: true, jobLabel: 'app', relabelings: [jobName], metricRelabelings }
    const objects = rendered({ metrics: { enabled: true, secure: { enabled }, podMonitor } })
    expect(ofKind(objects, enabled ? 'ServiceMonitor' : 'PodMonitor').spec).toMatchObject({
      jobLabel: 'app',
      [enabled ? 'endpoints' : 'podMetricsEndpoints']: [
        { relabelings: [nodeLabel, jobName], metricRelabelings },
      ],
    })
  })

  it.for(['http', 'https'])('annotates the Pods that serve metrics over %s', scheme => {
    const all = pods({
      metrics: {
        enabled: true,
        port: 9999,
        scrapeAnnotations: true,
        secure: { enabled: scheme === 'https' },
      },
      serviceLB: { enabled: true },
      speaker: { podAnnotations: { 'prometheus.io/scrape': 'false' } },
    })
    const scrape = {
      'prometheus.io/scrape': 'true',
      'prometheus.io/port': '9999',
      'prometheus.io/scheme': scheme,
    }
    expect(all['carillon-controller'].annotations).toEqual(scrape)
    expect(all['carillon-speaker'].annotations).toEqual({ ...scrape, 'prometheus.io/scrape': 'false' })
    expect(all['carillon-servicelb'].annotations).toBeUndefined()
  })

  it('adds Pod labels and ServiceAccount annotations, and rejects a change to a selected label', () => {
    const own = (team: string) => ({ labels: { team }, serviceAccount: { annotations: { team } } })
    const values = { controller: own('controller'), speaker: own('speaker') }
    for (const team of ['controller', 'speaker']) {
      const name = `carillon-${team}`
      expect(pods(values)[name].labels).toEqual({ ...pods({})[name].labels, team })
      const account = rendered(values).find(
        one => one.kind === 'ServiceAccount' && one.metadata?.name === name,
      )
      expect(account?.metadata?.annotations).toEqual({ team })
    }
    expect(() => rendered({ speaker: { labels: { app: 'other' } } })).toThrow(
      'speaker.labels cannot change the label app',
    )
  })

  it('renders the same objects without the values that --reuse-values lacks after an upgrade from 0.2.0', () => {
    const own = { labels: null, serviceAccount: null }
    const metrics = { enabled: true, podMonitor: { enabled: true }, prometheusRule: { enabled: true } }
    const missing = {
      controller: own,
      speaker: own,
      metrics: {
        enabled: true,
        scrapeAnnotations: null,
        podMonitor: { enabled: true, jobLabel: null, relabelings: null, metricRelabelings: null },
        prometheusRule: { enabled: true, excludeAlerts: null, excludePools: null, addressPoolUsage: null },
      },
    }
    expect(rendered(missing)).toEqual(rendered({ metrics }))
  })

  it('omits excluded alerts, and a group that has no alert left', () => {
    const [metallb, carillon] = groups({})
    const [first, ...rest] = carillon.rules
    const excludeAlerts = [...metallb.rules, first].map(({ alert }) => alert)
    expect(groups({ excludeAlerts })).toEqual([{ ...carillon, rules: rest }])
  })

  it('rejects an unknown alert, and a regular expression as a pool name', () => {
    expect(() => rules({ excludeAlerts: ['NodeLost'] })).toThrow(
      /unknown alert "NodeLost": choose from .*CarillonNodeLost/,
    )
    expect(() => rules({ excludePools: ['a|b'] })).toThrow('/metrics/prometheusRule/excludePools/0')
  })

  it('replaces the usage alerts with those of the thresholds', () => {
    const usage = (thresholds: unknown) =>
      rules({ addressPoolUsage: { thresholds } }).filter(({ alert }) => alert.includes('Usage'))
    expect(usage([{ percent: 50, labels: { severity: 'info' } }])).toEqual([
      {
        alert: 'MetalLBAddressPoolUsage50Percent',
        expr: expect.stringMatching(/ > 50$/),
        labels: { severity: 'info' },
        annotations: { summary: 'address pool {{ $labels.pool }} is over 50% used' },
      },
    ])
    expect(usage([])).toEqual([])
  })

  it("the migration guide's kustomization and values both scrape every Pod over HTTPS as the job metallb", () => {
    const [kustomization = '', values = ''] = snippets('docs/migrating/from-metallb.md', 'Monitoring', 'yaml')
    const deploy = relative(join(realpathSync(tmpdir()), 'my-cluster'), join(chartFolder, '../..'))
    const kustomized = kustomizedFiles({
      'kustomization.yaml': kustomization.replaceAll('../deploy', deploy),
    })
    for (const objects of [kustomized, rendered(parse(values))] as Json[][]) {
      expect(ofKind(objects, 'ServiceMonitor').spec.endpoints).toMatchObject([
        { port: 'metrics', scheme: 'https', relabelings: [nodeLabel, jobName] },
      ])
      expect(ofKind(objects, 'PrometheusRule').spec.groups).toEqual(groups({}))
      const { selector } = objects.find(({ metadata }) => metadata.name === 'carillon-metrics').spec
      for (const kind of ['Deployment', 'DaemonSet']) {
        const { metadata, spec } = ofKind(objects, kind).spec.template
        expect(metadata.labels).toMatchObject(selector)
        expect(spec.containers[0].args).toContain('--secure-metrics-port=9120')
      }
    }
  })
})
