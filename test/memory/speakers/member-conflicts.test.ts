import { RecordingMetrics } from '@carillon/core/testing'
import { familyOf } from '@carillon/runtime'
import { describe, expect, it } from 'vitest'
import { daemon, embedded, gossipPort } from '../../support/simulator/site/programs.ts'
import { Site } from '../../support/simulator/site/site.ts'

const names = ['a', 'b', 'c']

/** A Service with the policy Local and a ready Pod on one node. Node c has a terminating Pod, so it is the standby, and probes the VIP. */
function resourcesWith(vip: string, podNode: string): readonly object[] {
  const family = `IPv${familyOf(vip)}`
  const addresses = [family === 'IPv4' ? '10.96.0.9' : 'fd96::9']
  const metadata = { name: 'web', labels: { 'kubernetes.io/service-name': 'web' } }
  return [
    ...names.map(name => ({ apiVersion: 'v1', kind: 'Node', metadata: { name } })),
    {
      apiVersion: 'metallb.io/v1beta1',
      kind: 'IPAddressPool',
      metadata,
      spec: { addresses: [`${vip}-${vip}`] },
    },
    { apiVersion: 'metallb.io/v1beta1', kind: 'L2Advertisement', metadata, spec: {} },
    {
      apiVersion: 'v1',
      kind: 'Service',
      metadata,
      spec: {
        type: 'LoadBalancer',
        externalTrafficPolicy: 'Local',
        ports: [{ port: 80 }],
        clusterIPs: addresses,
        ipFamilies: [family],
      },
      status: { loadBalancer: { ingress: [{ ip: vip }] } },
    },
    {
      apiVersion: 'discovery.k8s.io/v1',
      kind: 'EndpointSlice',
      metadata,
      addressType: family,
      endpoints: [
        { addresses, nodeName: podNode },
        { addresses, nodeName: 'c', conditions: { ready: false, serving: true } },
      ],
    },
  ]
}

/** Three members. Node a owns the VIP, and node b announces it too if it sees the Pod on itself. */
async function members(vip: string, podSeenByB: string) {
  const metrics = new Map(names.map(name => [name, new RecordingMetrics()]))
  const site = new Site(1, environment =>
    daemon(environment, resourcesWith(vip, environment.name === 'b' ? podSeenByB : 'a'), {
      standalone: false,
      assignments: 'adopt',
      metrics: metrics.get(environment.name) ?? new RecordingMetrics(),
    }),
  )
  await site.form(names, 45_000)

  /** The kinds of report in which a node shows a conflict. */
  function reportsOn(name: string): readonly string[] {
    const { speaker } = site.on(name)
    const shown = {
      announcer: speaker
        .announcements('layer2')
        .some(({ status }) => status.error?.code === 'ADDRESS_CONFLICT'),
      fault: speaker.faults.all().some(({ code }) => code === 'conflict'),
      verdict: speaker.verdicts.get(vip)?.cause === 'conflict',
      metric: metrics.get(name)?.value('carillon_address_faults', { code: 'conflict' }) === 1,
    }
    return Object.entries(shown)
      .filter(([, isShown]) => isShown)
      .map(([kind]) => kind)
  }

  /** Asserts that no node shows a conflict after a second, and that none returns. */
  async function expectEnd(): Promise<void> {
    await site.run(1000)
    for (let i = 0; i < 10; i++) {
      expect(site.running.flatMap(name => reportsOn(name).map(kind => `${name} ${kind}`))).toEqual([])
      await site.run(500)
    }
  }

  return { site, reportsOn, expectEnd }
}

const onStandby = ['fault', 'verdict', 'metric']
const onOwner = ['announcer', ...onStandby]

describe.each(['10.9.1.1', 'fd09::1:1'])('a conflict for %s', vip => {
  async function conflicting(): ReturnType<typeof members> {
    const cluster = await members(vip, 'b')
    expect(['a', 'c'].map(cluster.reportsOn)).toEqual([onOwner, onStandby])
    return cluster
  }

  it('ends on all nodes when the other member releases the VIP', async () => {
    const { site, expectEnd } = await conflicting()
    site.on('b').source.set(resourcesWith(vip, 'a'))
    await expectEnd()
  })

  it('ends when the other member leaves', async () => {
    const { site, expectEnd } = await conflicting()
    await site.stop('b')
    await expectEnd()
  })

  it('ends when the other member crashes', async () => {
    const { site, expectEnd } = await conflicting()
    site.crash('b')
    await expectEnd()
  })

  it('lasts if the other member has only lost gossip, and ends when it rejoins without the VIP', async () => {
    const { site, reportsOn, expectEnd } = await conflicting()
    // With a fourth member, neither side of the partition is isolated, so both keep the VIP.
    await site.during(2000, site.start('d'))
    const isWithB = (name: string): boolean => name === 'b' || name === 'd'
    const heal = site.network.impair(
      { cut: true },
      ({ port, from, to }) => port === gossipPort && isWithB(from) !== isWithB(to),
    )
    await site.run(5000)
    expect(reportsOn('a')).toEqual(onOwner)

    site.on('b').source.set(resourcesWith(vip, 'a'))
    await site.run(100)
    heal()
    await site.until(
      'b has rejoined',
      20_000,
      () => site.on('a').speaker.plan?.nodes.get('b')?.alive === true,
    )
    await expectEnd()
  })

  it('is reported again if a foreign device still uses the VIP, and then ends by timeout', async () => {
    const { site, reportsOn } = await conflicting()
    const device = site.addMachine('device')
    const { speaker } = await site.during(
      1000,
      embedded({ ...device.spawn().options, name: 'device', peers: [] }),
    )
    speaker.setAddresses([{ address: vip }])
    await site.run(10_000)

    site.on('b').source.set(resourcesWith(vip, 'a'))
    await site.run(3000)
    expect(reportsOn('a')).toEqual(onOwner)

    device.crash()
    await site.run(50_000)
    expect(reportsOn('a')).toEqual(onOwner)
    await site.run(12_000)
    expect(reportsOn('a')).toEqual([])
  })
})
