// Drives simulated hosts through faults, and compares what the dashboard claims about each VIP with the output of `status` and `explain`.
import { explain, Feed, servedBy, status, Timeline } from '@carillon/cli/unstable'
import { HostHealth } from '@carillon/host'
import { defaultTiming } from '@carillon/host/unstable'
import { arp, bgp } from '@carillon/speaker'
import { addressResources, hostsSelector, routerResources } from '@carillon/speaker/unstable'
import type { AddressRow, Alert, ExplanationResponse, Parts } from '@carillon/web'
import { expect, it, onTestFinished } from 'vitest'
import { daemon } from '../../support/simulator/site/programs.ts'
import { Router, routerAs } from '../../support/simulator/site/router.ts'
import { Site } from '../../support/simulator/site/site.ts'

const hosts = ['lb-a', 'lb-b', 'lb-c']
const refused = 'port 8080 of 127.0.0.1 refuses connections'

const checked = ['192.0.2.1', '192.0.2.2', '192.0.2.3', '192.0.2.4']
const unchecked = ['192.0.2.5', '192.0.2.6', '192.0.2.7', '192.0.2.8']
const strict = '192.0.2.9'
const routed = '192.0.2.10'
const onlyA = '192.0.2.11'
const onlyAB = '192.0.2.12'
const routedOnlyA = '192.0.2.13'
/** A sync group, whose second VIP has no check. */
const group = ['192.0.2.14', '192.0.2.15'] as const

const policies = new Map<string, object>([
  ...[...checked, ...unchecked, ...group, strict].map(address => [address, { layer2: {} }] as const),
  [routed, { bgp: {} }],
  [onlyA, { layer2: {}, nodeSelector: hostsSelector(['lb-a']) }],
  [onlyAB, { layer2: {}, nodeSelector: hostsSelector(['lb-a', 'lb-b']) }],
  [routedOnlyA, { bgp: {}, nodeSelector: hostsSelector(['lb-a']) }],
])
const vips = addressResources(
  Array.from(policies, ([address, policy], i) => ({
    address,
    name: `vip-${i}`,
    policy,
    syncGroup: group.some(member => member === address) ? group[0] : undefined,
  })),
)

/** What the dashboard shows for one VIP. */
interface Claims {
  readonly owner: string
  readonly standby: string | undefined
  readonly standbyProblem: string | undefined
  readonly details: ExplanationResponse
}

/** Three hosts and a router. The dashboard and the commands query lb-c. */
async function lab() {
  /** As `host VIP`. */
  const failing = new Set<string>()
  const drained = new Set<string>()
  const site = new Site(1, environment => {
    const { name, clock } = environment
    const checks = [...checked, group[0], strict, routed].map(address => ({
      ...defaultTiming(1),
      address,
      isStrict: address === strict || address === routed,
      ask: async () => (failing.has(`${name} ${address}`) ? refused : undefined),
    }))
    const peers = routerResources(65_001, [{ address: router.address, asn: routerAs }])
    return daemon(environment, [...vips, ...peers], {
      announcers: [arp(), bgp()],
      health: new HostHealth({ clock, checks }),
      isDrained: () => drained.has(name),
    })
  })
  const router: Router = new Router(site.addMachine('router'), site.clock, { holdTimeMs: 9000 })
  await site.form(hosts, 5000)

  const { speaker, reports, routeFailures } = site.on('lb-c')
  const served = servedBy(speaker, undefined, undefined, routeFailures)
  const timeline = Timeline.of(speaker)
  const feed = new Feed({ speaker, reports, timeline, status: served.status, clock: site.clock, epoch: 'e' })
  onTestFinished(() => feed[Symbol.dispose]())
  // As an open page, which has seen the healthy cluster.
  const stream = feed.subscribe(undefined, () => {})
  const rows = new Map<string, AddressRow>()
  const parts: Partial<Parts> = {}

  function readStream(): void {
    for (let text = stream?.next(); text !== undefined; text = stream?.next()) {
      const data = JSON.parse(/^data: (.*)$/m.exec(text)?.[1] ?? '')
      if (text.includes('event: parts')) Object.assign(parts, data)
      for (const row of data.rows ?? []) rows.set(row.address, row)
    }
  }

  async function linesOf(
    command: (options: never, printer: never) => Promise<number>,
  ): Promise<readonly string[]> {
    const lines: string[] = []
    const printer = { colour: false, print: (text: string | string[]) => lines.push(...[text].flat()) }
    await site.during(300, command({ getStatus: served.status } as never, printer as never))
    return lines
  }

  async function claimsOf(address: string): Promise<Claims> {
    const { routing = [], standby, standbyProblem } = feed.successions([address]).holders[address] ?? {}
    const details = (await site.during(300, feed.explanation(address))) as ExplanationResponse
    const owner = rows.get(address)?.owner ?? (routing.length > 0 ? `bgp ${routing.join(', ')}` : 'none')
    return { owner, standby, standbyProblem, details }
  }

  /** Lets the cluster settle, checks that the dashboard agrees with the commands, and returns its claims. */
  async function compare(): Promise<{ of: (address: string) => Claims; alerts: readonly Alert[] }> {
    await site.run(20_000)
    readStream()
    const statusLines = await linesOf(status)
    const claims = new Map<string, Claims>()
    for (const address of policies.keys()) {
      const shown = await claimsOf(address)
      claims.set(address, shown)
      expectStatusRow(statusLines, rows.get(address) as AddressRow, shown)
      expectExplanation(
        await linesOf((options, printer) => explain(address, options, printer)),
        shown.details,
      )
    }
    const alerts = parts.attention ?? []
    expectAlerts(statusLines, alerts)
    return { of: address => claims.get(address) as Claims, alerts }
  }

  const fail = (host: string, ...addresses: readonly string[]): void => {
    for (const address of addresses) failing.add(`${host} ${address}`)
  }
  return { site, fail, drained, compare }
}

function expectStatusRow(lines: readonly string[], { address, verdict }: AddressRow, shown: Claims): void {
  const row = lines.find(line => line.startsWith(`${address}  `)) ?? ''
  const [, owner, , next = '', , state] = row.split(/ {2,}/)
  const expected = { owner, standby: next === '-' ? undefined : next.split(', ')[0], state }
  const name = verdict?.state === 'noStandby' ? 'no standby' : verdict?.state
  expect({ owner: shown.owner, standby: shown.standby, state: name }, address).toEqual(expected)
}

function expectExplanation(
  lines: readonly string[],
  { address, order, announced, silent }: ExplanationResponse,
): void {
  const labelled = (...labels: readonly string[]): readonly string[] =>
    lines.filter(line => labels.includes(line.slice(0, 12).trim())).map(line => line.slice(12))
  const owners = order.slice(0, 1)
  expect(
    {
      owner: owners.map(({ node, reason }) => `${node}, ${reason}`),
      order: owners.map(() => order.map(({ node }) => node).join(' > ')),
      announced,
      silent: silent.map(
        ({ nodes, protocol, because, detail, sentence, advice }) =>
          `${nodes.join(', ')}, ${protocol}: ${because} (${detail ?? `${sentence}; ${advice}`})`,
      ),
    },
    address,
  ).toEqual({
    owner: labelled('Owner'),
    order: labelled('Failover'),
    announced: labelled('Announced', 'Unknown'),
    silent: labelled('Silent'),
  })
}

/** Each error and warning of `status` has an alert of the same severity with its cause. */
function expectAlerts(lines: readonly string[], alerts: readonly Alert[]): void {
  const problems = lines.flatMap(line => {
    // An error without a cause is followed by the line of its fault.
    const [, label, text] = /^(error(?=: .*: )|fault|warning): (.*)/.exec(line) ?? []
    return text === undefined ? [] : { severity: label === 'warning' ? label : 'error', text }
  })
  for (const { severity, text } of problems) {
    // The end of the cause, which follows the subject and precedes the advice.
    const cause = text.split('; ')[0]?.split(' ').slice(-3).join(' ') ?? ''
    const shown = alerts.filter(alert => `${alert.title} ${alert.detail}`.includes(cause))
    expect(
      shown.map(alert => alert.severity),
      text,
    ).toContain(severity)
  }
  if (problems.length === 0) expect(alerts).toEqual([])
}

/** The reason that the details give for a host. */
function reasonFor({ details }: Claims, host: string): string | undefined {
  const found = details.silent.find(({ nodes }) => nodes.includes(host))
  return found?.detail ?? found?.sentence
}

it('agrees with the commands while all hosts are healthy', async () => {
  const { of } = await (await lab()).compare()
  expect(of(routed).owner).toBe('bgp lb-a, lb-b, lb-c')
  expect([of(onlyA).owner, of(onlyA).standby]).toEqual(['lb-a', undefined])
})

it('names a failing check as the reason for a host, which is the last standby', async () => {
  const { fail, compare } = await lab()
  fail('lb-b', ...checked)
  const { of } = await compare()
  for (const address of checked) {
    expect(reasonFor(of(address), 'lb-b')).toContain(refused)
    expect(of(address).details.order.at(-1)).toEqual({
      node: 'lb-b',
      reason: expect.stringContaining(refused),
    })
    expect(of(address).details.candidates.map(({ aheadBy }) => aheadBy)).toEqual([
      'digest',
      undefined,
      undefined,
    ])
  }
})

it('names the failing check of another VIP in the sync group', async () => {
  const { fail, compare } = await lab()
  fail('lb-b', group[0])
  const { of } = await compare()
  expect(reasonFor(of(group[1]), 'lb-b')).toContain(`${group[0]}: ${refused}`)
})

it('names a failing strict check, and marks no standby of another VIP', async () => {
  const { fail, compare } = await lab()
  fail('lb-b', strict, routed)
  const { of } = await compare()
  for (const address of [strict, routed]) expect(reasonFor(of(address), 'lb-b')).toContain(refused)
  expect(of(routed).owner).toBe('bgp lb-a, lb-c')
  const others = [...checked, ...unchecked].map(of)
  expect(others.map(({ standby }) => standby)).toContain('lb-b')
  expect(others.filter(({ standbyProblem }) => standbyProblem !== undefined)).toEqual([])
})

it('has no owner for the VIPs whose strict check fails on all hosts, and one error for both', async () => {
  const { fail, compare } = await lab()
  for (const host of hosts) fail(host, strict, routed)
  const { of, alerts } = await compare()
  for (const address of [strict, routed])
    expect(of(address)).toMatchObject({ owner: 'none', details: { announced: [] } })
  const errors = alerts.filter(({ severity }) => severity === 'error')
  expect(errors).toMatchObject([
    { detail: expect.stringMatching(/^192\.0\.2\.\d+, 192\.0\.2\.\d+: its strict health check fails/) },
  ])
})

it('warns about a drained host, and names the drain as its reason', async () => {
  const { drained, compare } = await lab()
  drained.add('lb-b')
  const { of, alerts } = await compare()
  expect(alerts).toContainEqual(
    expect.objectContaining({ title: 'lb-b is drained', view: 'nodes', search: 'lb-b,' }),
  )
  for (const address of [strict, routed]) expect(reasonFor(of(address), 'lb-b')).toContain('drained')
})

it('lists a dead host as down, and names it as the cause for the VIPs that are limited to it', async () => {
  const { site, compare } = await lab()
  site.crash('lb-a')
  // Gossip forgets a dead member after a while.
  await site.run(120_000)
  const { of, alerts } = await compare()
  for (const address of policies.keys()) expect(reasonFor(of(address), 'lb-a'), address).toContain('is down')
  for (const address of [onlyA, routedOnlyA])
    expect(of(address).details.row.verdict).toMatchObject({
      state: 'down',
      message: `no node announces ${address}: its only node, lb-a, is down`,
      advice: 'start the speaker on lb-a',
    })
  expect(JSON.stringify(alerts)).not.toContain('failed over')
})

it('has no standby for a VIP whose hosts are both dead', async () => {
  const { site, compare } = await lab()
  site.crash('lb-a')
  await site.run(3000)
  site.crash('lb-b')
  const { of } = await compare()
  expect(of(onlyAB)).toMatchObject({ owner: 'none', standby: undefined, details: { order: [] } })
})

it('has no owner and no route for a routed VIP while the router is dead', async () => {
  const { site, compare } = await lab()
  site.network.impair({ cut: true }, ({ from, to }) => from === 'router' || to === 'router')
  const { of } = await compare()
  expect(of(routed)).toMatchObject({
    owner: 'none',
    details: { announced: [], row: { verdict: { state: 'down' } } },
  })
})
