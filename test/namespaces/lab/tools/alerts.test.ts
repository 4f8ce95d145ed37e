import { execFileSync } from 'node:child_process'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { RecordingMetrics } from '@carillon/core/testing'
import { PoolGauges } from '@carillon/core/unstable'
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it } from 'vitest'
import { parse, stringify } from 'yaml'
import { snippets } from '../../../repository/docs/support/snippets.ts'
import { rendered } from '../../../support/api-server/chart.ts'
import type { Json } from '../../../support/api-server/json.ts'
import { noClusterPrograms } from '../../../support/cluster-programs.ts'
import { missing } from '../../../support/missing.ts'

const at = (path: string): string => fileURLToPath(new URL(`../../../../${path}`, import.meta.url))
const rules = at('deploy/kustomize/components/metrics/prometheus-rule.yaml')
const why = missing('prometheus')

/** A time series in promtool's notation, with one sample per minute. */
interface Series {
  readonly series: string
  readonly values: string
}

describe('Prometheus alerts', () => {
  let folder = ''

  beforeAll(() => {
    folder = mkdtempSync(join(tmpdir(), 'carillon-alerts-'))
    const { spec } = parse(readFileSync(rules, 'utf8')) as { spec: object }
    writeFileSync(join(folder, 'rules.yaml'), stringify(spec))
  })

  beforeEach(context => context.skip(why !== undefined, why))
  afterAll(() => rmSync(folder, { recursive: true, force: true }))

  const promtool = (...args: readonly string[]): string =>
    execFileSync('promtool', args, { cwd: folder, encoding: 'utf8' })

  const tests: object[] = []
  afterEach(() => {
    if (tests.length === 0) return
    const content = { rule_files: ['rules.yaml'], evaluation_interval: '1m', tests: tests.splice(0) }
    writeFileSync(join(folder, 'test.yaml'), stringify(content))
    expect(promtool('test', 'rules', 'test.yaml')).toContain('SUCCESS')
  })

  /** Queues an assertion on whether `alert` fires after `minutes`. `afterEach` runs promtool on the queue. */
  const fires = (alert: string, minutes: number, firing: boolean, series: readonly Series[]): void => {
    const expression = `count(ALERTS{alertname="${alert}", alertstate="firing"}) > bool 0 or vector(0)`
    tests.push({
      interval: '1m',
      input_series: series,
      promql_expr_test: [
        {
          expr: expression,
          eval_time: `${minutes}m`,
          exp_samples: [{ labels: '{}', value: firing ? 1 : 0 }],
        },
      ],
    })
  }

  const members = (...values: readonly string[]): readonly Series[] =>
    values.map((text, i) => ({ series: `carillon_gossip_members{instance="${i}"}`, values: text }))

  it('all rules pass promtool check', () => {
    expect(promtool('check', 'rules', 'rules.yaml')).toMatch(/SUCCESS: \d+ rules found/)
  })

  it("the chart's recipe excludes exactly the named pool, and only from the pool alerts", context => {
    context.skip(noClusterPrograms !== undefined, noClusterPrograms)
    const recipe = snippets('deploy/helm/carillon/README.md', 'Recipes', 'yaml').find(text =>
      text.includes('excludePools'),
    )
    const values = parse(recipe ?? '')
    values.metrics.prometheusRule.excludePools.push('second')
    const { spec }: Json = rendered(values).find(({ kind }) => kind === 'PrometheusRule')
    writeFileSync(join(folder, 'chart.yaml'), stringify(spec))
    expect(promtool('check', 'rules', 'chart.yaml')).toContain('SUCCESS')
    const poolAlerts = ['Exhausted', 'Usage75Percent', 'Usage85Percent', 'Usage95Percent'].map(
      end => `MetalLBAddressPool${end}`,
    )
    const firesForFullPool = (pool: string, alerts: readonly string[]) => ({
      interval: '1m',
      input_series: ['in_use_total', 'total'].map(end => ({
        series: `metallb_allocator_addresses_${end}{pool="${pool}"}`,
        values: '1x10',
      })),
      promql_expr_test: [
        {
          expr: 'count by (alertname) (ALERTS{alertstate="firing"})',
          eval_time: '6m',
          exp_samples: [...alerts, 'CarillonAddressUnannounced'].map(name => ({
            labels: `{alertname="${name}"}`,
            value: 1,
          })),
        },
      ],
    })
    const cases = [
      firesForFullPool('ingress.example', []),
      firesForFullPool('second', []),
      firesForFullPool('ingress-example', poolAlerts),
    ]
    writeFileSync(join(folder, 'chart-test.yaml'), stringify({ rule_files: ['chart.yaml'], tests: cases }))
    expect(promtool('test', 'rules', 'chart-test.yaml')).toContain('SUCCESS')
  })

  it('CarillonNodeLost fires for a limited time after a node fails, and not when a node joins', () => {
    const loss = members('3 3 3 2x30', '3 3 3 2x30')
    fires('CarillonNodeLost', 3, true, loss)
    fires('CarillonNodeLost', 20, false, loss)
    fires('CarillonNodeLost', 3, false, members('3 3 3 4x30', '3 3 3 4x30'))
  })

  it('CarillonNodeDown, CarillonHealthCheckFailing and CarillonSplitBrain fire while the failure lasts', () => {
    for (const [alert, series] of [
      ['CarillonNodeDown', 'carillon_node_down{peer="node-c"}'],
      ['CarillonHealthCheckFailing', 'carillon_health_check_failing{service="default/web",ip="10.0.0.1"}'],
      ['CarillonSplitBrain', 'carillon_split_brain_addresses'],
    ] as const) {
      fires(alert, 8, true, [{ series, values: '1x10' }])
      fires(alert, 8, false, [{ series, values: '1x6 stale' }])
    }
    fires('CarillonSplitBrain', 8, false, [{ series: 'carillon_split_brain_addresses', values: '0x10' }])
  })

  it('the verdict alerts fire for a VIP that stays down or degraded, and for a failing hook', () => {
    const problem = (verdict: string): string =>
      `carillon_vip_problem{ip="10.0.0.1",service="default/web",verdict="${verdict}",cause="healthCheck"}`
    for (const [alert, series] of [
      ['CarillonVIPDown', problem('down')],
      ['CarillonVIPDegraded', problem('degraded')],
      ['CarillonHookFailing', 'carillon_address_faults{code="hook"}'],
    ] as const) {
      fires(alert, 8, true, [{ series, values: '1x10' }])
      fires(alert, 8, false, [{ series, values: '1x6 stale' }])
    }
    fires('CarillonVIPDown', 8, false, [{ series: problem('degraded'), values: '1x10' }])
  })

  it('CarillonFailover and CarillonFailoverFlapping ignore planned handovers', () => {
    const failovers = (reason: string, values: string): readonly Series[] => [
      { series: `carillon_failovers_total{reason="${reason}"}`, values },
    ]
    fires('CarillonFailover', 5, true, failovers('healthCheck', '0 0 1x30'))
    fires('CarillonFailover', 20, false, failovers('healthCheck', '0 0 1x30'))
    fires('CarillonFailover', 5, false, failovers('handover', '0 0 1x30'))
    fires('CarillonFailoverFlapping', 20, true, failovers('nodeDown', '0x10 1 2 3 4x10'))
    fires('CarillonFailoverFlapping', 20, false, failovers('nodeDown', '0x10 1 2 3x10'))
    fires('CarillonFailoverFlapping', 20, false, failovers('handover', '0+1x30'))
  })

  it('CarillonMembersDisagree fires only if member counts differ persistently', () => {
    fires('CarillonMembersDisagree', 5, true, members('3x10', '2x10'))
    fires('CarillonMembersDisagree', 5, false, members('3 3 3 2 3x10', '3x10'))
  })

  it('CarillonTwoOwners fires on split brain, but not on failover or a shared IP', () => {
    const held = (values: Readonly<Record<string, string>>): readonly Series[] =>
      Object.entries(values).map(([node, text]) => ({
        series: `metallb_speaker_announced{ip="10.0.0.1", protocol="layer2", node="${node}"}`,
        values: text,
      }))
    fires('CarillonTwoOwners', 5, true, held({ a: '1x10', b: '1x10' }))
    fires('CarillonTwoOwners', 5, false, held({ a: '1x2 stale', b: '_ 1x10' }))
    const shared = ['tcp', 'udp'].map(service => ({
      series: `metallb_speaker_announced{ip="10.0.0.1", protocol="layer2", node="a", service="${service}"}`,
      values: '1x10',
    }))
    fires('CarillonTwoOwners', 5, false, shared)
  })

  it('CarillonAddressUnannounced fires for an unannounced IP, unless aggregates are advertised', () => {
    const used: Series = {
      series: 'metallb_allocator_addresses_in_use_total{pool="p", instance="a"}',
      values: '2x20',
    }
    const told = (ip: string): Series => ({ series: `metallb_speaker_announced{ip="${ip}"}`, values: '1x20' })
    fires('CarillonAddressUnannounced', 10, true, [used, told('10.0.0.1')])
    fires('CarillonAddressUnannounced', 10, true, [used])
    fires('CarillonAddressUnannounced', 10, false, [used, told('10.0.0.1'), told('10.0.0.2')])
    fires('CarillonAddressUnannounced', 10, false, [used, told('10.0.0.0/24')])
  })

  it('alerts fire for a full pool, a stale configuration, a lost BGP session, an ineligible node and address failures', () => {
    const pool = (size: number): readonly Series[] => [
      { series: 'metallb_allocator_addresses_in_use_total{pool="p"}', values: '5x10' },
      { series: 'metallb_allocator_addresses_total{pool="p"}', values: `${size}x10` },
    ]
    fires('MetalLBAddressPoolExhausted', 5, true, pool(5))
    fires('MetalLBAddressPoolExhausted', 5, false, pool(6))
    fires('MetalLBAddressPoolUsage75Percent', 5, true, pool(6))
    fires('MetalLBStaleConfig', 5, true, [
      { series: 'metallb_k8s_client_config_stale_bool{}', values: '1x10' },
    ])
    fires('MetalLBBGPSessionDown', 5, true, [
      { series: 'metallb_bgp_session_up{peer="p"}', values: '1 0x10' },
    ])
    fires('CarillonNotStanding', 5, true, [
      { series: 'carillon_speaker_stands{duty="ipv4"}', values: '1 0x10' },
    ])
    fires('CarillonNotStanding', 5, false, [
      { series: 'carillon_speaker_stands{duty="ipv4"}', values: '1 0 1x10' },
    ])
    const faults = (code: string): readonly Series[] => [
      { series: `carillon_address_faults{code="${code}"}`, values: '0 1x10' },
    ]
    fires('CarillonAddressUnreachable', 5, true, faults('silent'))
    fires('CarillonKernelRefused', 5, true, faults('kernel'))
    fires('CarillonDSRPathFailed', 5, true, faults('dsrPath'))
    fires('CarillonAddressUnreachable', 5, false, faults('unannounced'))
    fires('CarillonAddressConflict', 5, true, faults('conflict'))
    fires('CarillonAddressConflict', 5, false, faults('silent'))
    // Stray frames increase the counter, but confirm no conflict.
    fires('CarillonAddressConflict', 5, false, [
      { series: 'carillon_layer2_conflicts{ip="10.0.0.1"}', values: '0 0 0 2x10' },
    ])
    const brief = [{ series: 'carillon_address_faults{code="conflict"}', values: '_ 1 0x10' }]
    fires('CarillonAddressConflict', 5, true, brief)
    fires('CarillonAddressConflict', 7, false, brief)
  })
})

describe('alerts carried over from MetalLB', () => {
  beforeEach(context => context.skip(why !== undefined, why))

  /** Whether `expr` returns a result at `atMinute`, given one sample per minute. */
  function holds(expr: string, series: readonly Series[], atMinute: number): boolean {
    const folder = mkdtempSync(join(tmpdir(), 'carillon-kept-'))
    const test = {
      interval: '1m',
      input_series: series,
      promql_expr_test: [
        {
          expr: `count(${expr}) > bool 0 or vector(0)`,
          eval_time: `${atMinute}m`,
          exp_samples: [{ labels: '{}', value: 1 }],
        },
      ],
    }
    try {
      writeFileSync(join(folder, 'test.yaml'), stringify({ evaluation_interval: '1m', tests: [test] }))
      execFileSync('promtool', ['test', 'rules', 'test.yaml'], {
        cwd: folder,
        encoding: 'utf8',
        stdio: 'pipe',
      })
      return true
    } catch {
      return false
    } finally {
      rmSync(folder, { recursive: true, force: true })
    }
  }

  it('the pool alerts detect a full pool only if a single controller exports the gauges', () => {
    const full = { name: 'base', assignedIPv4: 8, assignedIPv6: 0, availableIPv4: 0, availableIPv6: 0 }
    const [used, all] = ['metallb_allocator_addresses_in_use_total', 'metallb_allocator_addresses_total']
    const shown = (pod: string, metrics: RecordingMetrics): readonly Series[] =>
      [used, all].flatMap(name => {
        const value = metrics.value(name, { pool: 'base' })
        return value === undefined
          ? []
          : { series: `${name}{pod="${pod}", pool="base"}`, values: `${value}x5` }
      })
    const [leader, standby] = [new RecordingMetrics(), new RecordingMetrics()]
    new PoolGauges(leader).follow([full])
    const gauges = new PoolGauges(standby)
    gauges.follow([full])
    const exhausted = `${used} >= on(pool) ${all}`
    expect(holds(exhausted, [...shown('a', leader), ...shown('b', standby)], 3)).toBe(false)
    gauges.follow([])
    const series = [...shown('a', leader), ...shown('b', standby)]
    expect(holds(exhausted, series, 3)).toBe(true)
    expect(holds(`(${used} / on(pool) ${all}) * 100 > 75`, series, 3)).toBe(true)
  })
})

describe('Grafana dashboard', () => {
  interface Panel {
    readonly id: number
    readonly targets: readonly { readonly expr: string }[]
    readonly title: string
    readonly gridPos: { readonly x: number; readonly y: number; readonly w: number; readonly h: number }
  }
  const { panels } = JSON.parse(readFileSync(at('deploy/dashboards/carillon.json'), 'utf8')) as {
    panels: readonly Panel[]
  }

  it('all queries are valid PromQL', context => {
    context.skip(why !== undefined, why)
    const rules = panels.flatMap(({ targets }) =>
      targets.map(({ expr }) => ({ record: 'panel', expr: expr.replaceAll('$__rate_interval', '1m') })),
    )
    const folder = mkdtempSync(join(tmpdir(), 'carillon-dashboard-'))
    try {
      writeFileSync(join(folder, 'rules.yaml'), stringify({ groups: [{ name: 'dashboard', rules }] }))
      const words = ['check', 'rules', '--lint=none', 'rules.yaml']
      expect(execFileSync('promtool', words, { cwd: folder, encoding: 'utf8' })).toContain(
        `SUCCESS: ${rules.length} rules found`,
      )
    } finally {
      rmSync(folder, { recursive: true, force: true })
    }
  })

  it('panels have unique IDs and titles and do not overlap', () => {
    expect(new Set(panels.map(({ id }) => id)).size).toBe(panels.length)
    expect(new Set(panels.map(({ title }) => title)).size).toBe(panels.length)
    const taken = new Set<string>()
    for (const { title, gridPos } of panels) {
      expect(gridPos.x + gridPos.w).toBeLessThanOrEqual(24)
      for (let x = gridPos.x; x < gridPos.x + gridPos.w; x++)
        for (let y = gridPos.y; y < gridPos.y + gridPos.h; y++) {
          expect(taken.has(`${x} ${y}`), `${title} overlaps another panel`).toBe(false)
          taken.add(`${x} ${y}`)
        }
    }
  })
})
