import { stdout } from 'node:process'
import { setTimeout as pause } from 'node:timers/promises'
import { afterAll, beforeAll, expect, it } from 'vitest'
import { clientAddresses } from '../../support/cluster/segment.ts'
import { describeLab } from '../../support/lab/needs.ts'
import { EndpointWatch } from './support/endpoint-watch.ts'
import {
  IngressCluster,
  type Outcome,
  serviceNameOf,
  type Variant,
  variants,
  vipOf,
} from './support/ingress-cluster.ts'

const programs = [
  'kubernetes',
  'containerd',
  '/usr/lib/cni/bridge',
  'conntrack',
  'curl',
  'gtlsclient',
  'micromamba',
]

const requestsPerSecond = 50

/** The requests of 200 ms, which allows for a VIP's move and for a busy machine. */
const marginRequests = 10

describeLab('Traefik, set up as in docs/kubernetes/ingress.md', programs, () => {
  let lab: IngressCluster

  beforeAll(async () => {
    lab = await IngressCluster.start()
  })
  afterAll(() => lab?.[Symbol.asyncDispose]())

  const curl = async (url: string): Promise<string> =>
    (
      await lab.cluster.net.exec('client', 'curl', [
        '--silent',
        '--show-error',
        '--insecure',
        '--max-time',
        '8',
        url,
      ])
    ).stdout

  async function observe(
    name: string,
    event: () => Promise<unknown>,
  ): Promise<Readonly<Record<Variant, Outcome>>> {
    await lab.settle()
    const outcomes = await lab.observeVariants(event)
    stdout.write(
      `${name}: ${JSON.stringify(outcomes, (key, value) => (key === 'failedAt' ? undefined : value))}\n`,
    )
    return outcomes
  }

  function expectLocalAsCluster(outcomes: Readonly<Record<Variant, Outcome>>): void {
    expect(outcomes.Local.failed).toBeLessThanOrEqual(outcomes.Cluster.failed + marginRequests)
    expect(outcomes['Local, DSR'].failed).toBeLessThanOrEqual(
      outcomes['Cluster, DSR'].failed + marginRequests,
    )
  }

  it('fails no request after the installation', async () => {
    const outcomes = await observe('install', () => pause(3000))
    expect(variants.map(variant => outcomes[variant].failed)).toEqual([0, 0, 0, 0])
    expect(await lab.cluster.kubectl('get', 'ingress', 'http', '-o', 'jsonpath={..ingress[0].ip}')).toBe(
      vipOf('Cluster, DSR'),
    )
  })

  it.each(variants)('%s: serves HTTPS and HTTP/3, with the client IP as the guide states', async variant => {
    const [, client] = (await curl(`https://${vipOf(variant)}/`)).split(' ')
    expect(client).toMatch(/^10\./)
    expect(client === clientAddresses[0]).toBe(variant !== 'Cluster')
    const words = [
      '--exit-on-all-streams-close',
      '--no-quic-dump',
      vipOf(variant),
      '443',
      `https://${vipOf(variant)}/`,
    ]
    const { stderr } = await lab.cluster.net.exec('client', 'gtlsclient', words)
    expect(stderr).toContain('[:status: 200]')
  })

  it('fails requests for at most two seconds when a node with a replica, a backend and the VIPs fails', async () => {
    expect(await lab.cluster.ownerOfService('ingress-local')).toBe('n2')
    const outcomes = await observe('node failure', () => lab.fail('n2')).finally(() =>
      lab.cluster.cut('n2', false),
    )
    for (const variant of variants) expect(outcomes[variant].lastFailureMs, variant).toBeLessThanOrEqual(2000)
  })

  it('fails no more requests with Local than with Cluster in a drain', async () => {
    const outcomes = await observe('drain', () => lab.drain())
    expectLocalAsCluster(outcomes)
    expect([outcomes['Cluster, DSR'].failed, outcomes['Local, DSR'].failed]).toEqual([0, 0])
  })

  it("fails no request with DSR in a rollout with the guide's grace period, and completes open requests", async () => {
    const slow: Promise<string>[] = []
    const outcomes = await observe('rollout', async () => {
      const timer = setInterval(() => slow.push(curl(`http://${vipOf('Local, DSR')}/slow`)), 1000)
      await lab.rollOut().finally(() => clearInterval(timer))
    })
    expect([outcomes['Cluster, DSR'].failed, outcomes['Local, DSR'].failed]).toEqual([0, 0])
    expectLocalAsCluster(outcomes)
    expect(outcomes.Cluster.failed).toBeLessThanOrEqual(marginRequests)
    expect(slow.length).toBeGreaterThan(5)
    expect(
      (await Promise.all(slow)).filter(response => !response.endsWith(` ${clientAddresses[0]}`)),
    ).toEqual([])
  })

  // A port closes before the EndpointSlice changes. Until then, the Pod gets all requests with Local, and half of them with Cluster.
  it('fails the requests of at most a second with Local in a rollout without a grace period', async () => {
    const outcomes = await observe('rollout without a grace period', () => lab.rollOut())
    expect(outcomes.Local.failed).toBeLessThanOrEqual(requestsPerSecond)
    expect(outcomes['Local, DSR'].failed).toBeLessThanOrEqual(requestsPerSecond)
  })

  // Kubernetes can delay the EndpointSlice event by a second, and no speaker learns of the drain before it.
  it('with Local in a drain without a grace period, fails the requests of at most a second after the EndpointSlice event', async () => {
    await lab.settle()
    using watch = await EndpointWatch.start(lab.cluster, variants.map(serviceNameOf))
    const outcomes = await observe('drain without a grace period', () => lab.drain())

    for (const variant of ['Local', 'Local, DSR'] as const) {
      const eventAt = watch.endedAt.get(serviceNameOf(variant)) ?? expect.fail(`${variant} had no event`)
      const failedLater = outcomes[variant].failedAt.filter(at => at >= eventAt)
      stdout.write(`${variant}: ${failedLater.length} failed after the EndpointSlice event\n`)
      expect(failedLater.length, variant).toBeLessThanOrEqual(requestsPerSecond)
    }
  })
})
