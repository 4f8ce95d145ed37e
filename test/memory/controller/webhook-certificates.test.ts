import { Buffer } from 'node:buffer'
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { connect } from 'node:tls'
import { fileURLToPath } from 'node:url'
import { FakeClock } from '@carillon/core/testing'
import { webhookConfiguration } from '@carillon/kubernetes'
import { managedAnnotation } from '@carillon/kubernetes/unstable'
import { KubeApiServer, type KubeObject } from '@carillon/test-apiserver'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { parse } from 'yaml'
import { ControllerWebhooks, type ControllerWebhooksOptions } from '../../support/api-server/hooks.ts'
import type { Json } from '../../support/api-server/json.ts'
import { until } from '../../support/api-server/until.ts'
import { freePort } from '../../support/free-port.ts'

const crds = fileURLToPath(new URL('../../../deploy/crds', import.meta.url))
const namespace = 'metallb-system'
const hourMs = 3_600_000
const dayMs = 24 * hourMs

const secretKey = { apiVersion: 'v1', kind: 'Secret', namespace, name: 'metallb-webhook-cert' }
const configurationKey = {
  apiVersion: 'admissionregistration.k8s.io/v1',
  kind: 'ValidatingWebhookConfiguration',
  name: 'metallb-webhook-configuration',
}
const definitionKey = {
  apiVersion: 'apiextensions.k8s.io/v1',
  kind: 'CustomResourceDefinition',
  name: 'bgppeers.metallb.io',
}

/** An API server with webhook replicas behind their Service. Calls are distributed round-robin. */
class Cluster implements AsyncDisposable {
  readonly server: KubeApiServer
  readonly replicas: ControllerWebhooks[]
  #made = 0

  private constructor(server: KubeApiServer, replicas: ControllerWebhooks[]) {
    this.server = server
    this.replicas = replicas
  }

  static async start(): Promise<Cluster> {
    const replicas: ControllerWebhooks[] = []
    let turn = 0
    const server = await KubeApiServer.start({
      port: await freePort(),
      services: ({ name }) =>
        name === 'metallb-webhook-service' && replicas.length > 0
          ? replicas[turn++ % replicas.length]?.url
          : undefined,
    })
    await server.store.create({ apiVersion: 'v1', kind: 'Namespace', metadata: { name: namespace } })
    for (const file of readdirSync(crds).filter(name => name.endsWith('.yaml')))
      await server.store.create(parse(readFileSync(join(crds, file), 'utf8')))
    await server.store.create(webhookConfiguration({ namespace }) as Json)
    return new Cluster(server, replicas)
  }

  /** Starts `count` replicas concurrently. */
  async begin(count: number, options: ControllerWebhooksOptions): Promise<void> {
    const kubeconfig = this.server.kubeconfig()
    const made = await Promise.all(
      Array.from({ length: count }, () => ControllerWebhooks.start(kubeconfig, namespace, options)),
    )
    this.replicas.push(...made)
  }

  async secret(): Promise<Readonly<Record<string, string>>> {
    const { data = {} } = ((await this.server.store.get(secretKey)) ?? {}) as {
      data?: Record<string, string>
    }
    return Object.fromEntries(
      Object.entries(data).map(([file, text]) => [file, Buffer.from(text, 'base64').toString()]),
    )
  }

  /** Returns the distinct CA bundles in the webhook and conversion configurations. */
  async trusted(): Promise<readonly string[]> {
    const [configuration, definition] = (await Promise.all([
      this.server.store.get(configurationKey),
      this.server.store.get(definitionKey),
    ])) as [Json, Json]
    const configs = [...configuration.webhooks, definition.spec.conversion.webhook].map(
      (one: Json) => one.clientConfig,
    )
    const bundles = configs.map((config: Json) => Buffer.from(config.caBundle ?? '', 'base64').toString())
    return [...new Set(bundles)]
  }

  /** Creates an object that needs both admission and conversion. Throws if a webhook call fails. */
  async call(): Promise<void> {
    this.#made++
    const name = `peer-${this.#made}`
    await this.server.store.create({
      apiVersion: 'metallb.io/v1beta1',
      kind: 'BGPPeer',
      metadata: { name, namespace },
      spec: { myASN: 64512, peerASN: 64513, peerAddress: '192.0.2.1' },
    })
    await this.server.store.delete({ apiVersion: 'metallb.io/v1beta2', kind: 'BGPPeer', namespace, name })
  }

  /** Opens a new TLS connection to each replica, using the API server's CA bundles. Throws if a certificate is not trusted. */
  async connect(): Promise<void> {
    for (const ca of await this.trusted())
      for (const { server } of this.replicas) await handshake(server.local.port, ca)
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const replica of this.replicas) await replica[Symbol.asyncDispose]()
    await this.server.stop()
  }
}

function handshake(port: number, ca: string): Promise<void> {
  const servername = `metallb-webhook-service.${namespace}.svc`
  return new Promise((resolve, reject) => {
    const socket = connect({ host: '127.0.0.1', port, ca, servername }, () => {
      socket.destroy()
      resolve()
    })
    socket.on('error', reject)
  })
}

let cluster: Cluster
beforeEach(async () => {
  cluster = await Cluster.start()
})
afterEach(() => cluster[Symbol.asyncDispose]())

/** A fake clock that starts `ms` in the past, so that certificates issued by it are valid for TLS, which uses real time. */
const clockFrom = (ms: number): FakeClock => new FakeClock(new Date(Date.now() - ms))

/** Advances the clock to the next poll, and waits until each replica has finished and scheduled another poll. */
async function poll(clock: FakeClock, ms: number, replicas = cluster.replicas.length): Promise<void> {
  clock.advance(ms)
  await until(() => clock.pending === replicas)
}

const blocks = (text = ''): number => text.split('-----BEGIN CERTIFICATE-----').length - 1

describe('webhook certificate bootstrap', () => {
  it('the first controller creates the certificates, and its webhooks can be called', async () => {
    await cluster.begin(1, { clock: clockFrom(0) })
    await cluster.call()
    const secret = await cluster.secret()
    expect(Object.keys(secret).sort()).toEqual(['ca.crt', 'ca.key', 'tls.crt', 'tls.key'])
    expect(await cluster.trusted()).toEqual([secret['ca.crt']])
  })

  it('two controllers that start at once agree on one CA', async () => {
    for (let round = 0; round < 5; round++) {
      await using other = await Cluster.start()
      await other.begin(2, { clock: clockFrom(0) })
      const secret = await other.secret()
      expect(blocks(secret['ca.crt'])).toBe(1)
      for (const { certificates } of other.replicas)
        expect(certificates.current()).toEqual({ certificate: secret['tls.crt'], key: secret['tls.key'] })
      expect(await other.trusted()).toEqual([secret['ca.crt']])
      for (let i = 0; i < 4; i++) await other.call()
    }
  })

  it('uses the empty Secret that MetalLB installs, and preserves its other content', async () => {
    await cluster.server.store.create({
      apiVersion: 'v1',
      kind: 'Secret',
      metadata: { name: 'metallb-webhook-cert', namespace, labels: { keep: 'me' } },
      data: { note: 'bWluZQ==' },
    })
    await cluster.begin(1, { clock: clockFrom(0) })
    await cluster.call()
    const { metadata, data } = (await cluster.server.store.get(secretKey)) as KubeObject & { data: object }
    expect(metadata.labels).toEqual({ keep: 'me' })
    expect(data).toMatchObject({ note: 'bWluZQ==', 'ca.crt': expect.any(String) })
  })

  it('retries until the API server is reachable', async () => {
    const clock = clockFrom(0)
    await cluster.server.faults.down()
    const hooks = await ControllerWebhooks.prepare(cluster.server.kubeconfig(), namespace, { clock })
    cluster.replicas.push(hooks)
    const started = hooks.server.start()
    await until(() => clock.pending === 1)
    expect(hooks.certificates.status()).toMatchObject({ failing: { error: { code: 'API_UNREACHABLE' } } })
    await cluster.server.faults.up()
    await until(() => hooks.certificates.status().failing === undefined, clock, 100)
    await started
    await cluster.call()
  })

  it('reports a missing permission to create the Secret', async () => {
    const clock = clockFrom(0)
    const { Refusal } = await import('@carillon/test-apiserver')
    cluster.server.faults.refuse(
      1,
      new Refusal({
        kind: 'Status',
        apiVersion: 'v1',
        metadata: {},
        status: 'Failure',
        reason: 'Forbidden',
        message:
          'secrets is forbidden: User "controller" cannot create resource "secrets" in API group "" in the namespace "x"',
        code: 403,
      }),
      { verb: 'create', resource: 'secrets' },
    )
    const hooks = await ControllerWebhooks.prepare(cluster.server.kubeconfig(), namespace, { clock })
    cluster.replicas.push(hooks)
    const started = hooks.server.start()
    await until(() => clock.pending === 1)
    expect(hooks.log.lines).toContainEqual(
      expect.objectContaining({
        level: 'warn',
        fields: expect.objectContaining({
          message: expect.stringContaining('grant the account the verb "create" on this resource'),
        }),
      }),
    )
    await poll(clock, 60_000)
    await started
  })
})

describe('managed webhook configuration', () => {
  const policies = async (): Promise<readonly string[]> => {
    const { webhooks = [] } = (await cluster.server.store.get(configurationKey)) as Json
    return webhooks.map((one: Json) => one.failurePolicy)
  }
  const settled = (webhookConfiguration({ namespace }).webhooks as Json[]).map(one => one.failurePolicy)
  const install = async (webhooks: readonly Json[] = []): Promise<void> => {
    await cluster.server.store.delete(configurationKey)
    const { apiVersion, kind, name } = configurationKey
    const metadata = { name, annotations: { [managedAnnotation]: 'true' } }
    await cluster.server.store.create({ apiVersion, kind, metadata, webhooks } as Json)
  }
  const first = async (name: string): Promise<void> => {
    const object = { apiVersion: 'metallb.io/v1beta1', kind: 'IPAddressPool' }
    await cluster.server.store.create({
      ...object,
      metadata: { name, namespace },
      spec: { addresses: ['192.0.2.0/24'] },
    })
    await cluster.server.store.delete({ ...object, name, namespace })
  }

  it('webhooks fail open until the controllers have run for 30 s', async () => {
    await install()
    await first('a')
    const clock = clockFrom(0)
    await cluster.begin(2, { clock })
    expect(await policies()).toEqual(settled.map(() => 'Ignore'))
    const gone = cluster.replicas.splice(0)
    await first('b')
    cluster.replicas.push(...gone)
    await cluster.call()
    await poll(clock, 30_000)
    expect(await policies()).toEqual(settled)
    await cluster.call()
    cluster.replicas.splice(0)
    await expect(first('c')).rejects.toThrow('failed calling webhook')
    cluster.replicas.push(...gone)
  })

  it('webhooks fail open after the last controller stops gracefully, until a new controller has run for 30 s', async () => {
    await install()
    const clock = clockFrom(0)
    await cluster.begin(1, { clock })
    await poll(clock, 30_000)
    expect(await policies()).toEqual(settled)
    const [last] = cluster.replicas.splice(0)
    await last?.certificates.failOpen()
    await last?.[Symbol.asyncDispose]()
    await first('a')
    const next = clockFrom(0)
    await cluster.begin(1, { clock: next })
    await first('b')
    await poll(next, 30_000)
    expect(await policies()).toEqual(settled)
  })

  it('webhooks stay fail-closed when another controller starts', async () => {
    await install()
    const clock = clockFrom(0)
    await cluster.begin(1, { clock })
    await poll(clock, 30_000)
    await cluster.begin(1, { clock: clockFrom(0) })
    expect(await policies()).toEqual(settled)
  })

  it('replaces the webhooks of another version, then stops writing', async () => {
    const [one, ...rest] = webhookConfiguration({ namespace }).webhooks as Json[]
    await install([{ ...one, rules: [{ ...one.rules[0], operations: ['CREATE'] }] }, ...rest.slice(2)])
    const clock = clockFrom(0)
    await cluster.begin(1, { clock })
    const { webhooks } = (await cluster.server.store.get(configurationKey)) as Json
    expect(webhooks).toHaveLength(settled.length)
    expect(webhooks[0]).toMatchObject({
      name: one.name,
      failurePolicy: 'Fail',
      rules: [{ operations: ['CREATE', 'UPDATE'] }],
    })
    await poll(clock, 30_000)
    cluster.server.requests.reset()
    await poll(clock, 30_000)
    expect(cluster.server.requests.writes()).toBe(0)
  })
})

describe('webhook certificate maintenance', () => {
  it('polls without writing while nothing changes', async () => {
    const clock = clockFrom(dayMs)
    await cluster.begin(2, { clock })
    cluster.server.requests.reset()
    for (let i = 0; i < 5; i++) await poll(clock, 30_000)
    expect(cluster.server.requests.writes()).toBe(0)
    expect(cluster.server.requests.count('get', 'secrets')).toBe(10)
  })

  it('restores the CA bundle of a reinstalled configuration at the next poll', async () => {
    const clock = clockFrom(dayMs)
    await cluster.begin(1, { clock })
    await cluster.server.store.delete(configurationKey)
    await cluster.server.store.create(webhookConfiguration({ namespace }) as Json)
    await expect(cluster.call()).rejects.toThrow('failed calling webhook')
    await poll(clock, 30_000)
    await cluster.call()
  })

  it('restores the CA bundle within a second, with one read, when clients reject the certificate', async () => {
    const clock = clockFrom(dayMs)
    await cluster.begin(1, { clock, lookMs: hourMs })
    await cluster.server.store.delete(configurationKey)
    await cluster.server.store.create(webhookConfiguration({ namespace }) as Json)
    cluster.server.requests.reset()
    for (let i = 0; i < 5; i++) cluster.replicas[0]?.certificates.refused()
    await poll(clock, 1000)
    expect(cluster.server.requests.count('get', 'secrets')).toBe(1)
    await cluster.call()
  })

  it('recreates a deleted Secret, and replicas with the old certificate stay trusted', async () => {
    const [one, other] = [clockFrom(dayMs), clockFrom(dayMs)]
    await cluster.begin(1, { clock: one })
    await cluster.begin(1, { clock: other })
    const before = await cluster.secret()
    await cluster.server.store.delete(secretKey)
    await poll(one, 30_000, 1)
    const after = await cluster.secret()
    expect(after['tls.crt']).not.toBe(before['tls.crt'])
    await cluster.connect()
    await poll(other, 30_000, 1)
    await cluster.connect()
    await cluster.call()
    expect(cluster.replicas[1]?.certificates.current()?.certificate).toBe(after['tls.crt'])
  })

  it('every call succeeds while two replicas that poll hours apart rotate certificates and CAs', async () => {
    const [one, other] = [clockFrom(3 * dayMs), clockFrom(3 * dayMs)]
    const life = {
      authorityMs: 10 * dayMs,
      authorityRenewMs: 9 * dayMs,
      leafMs: 8 * dayMs,
      leafRenewMs: 7.5 * dayMs,
      overlapMs: 8 * hourMs,
      lookMs: 2 * hourMs,
    }
    await cluster.begin(1, { clock: one, ...life })
    await cluster.begin(1, { clock: other, ...life, lookMs: 6 * hourMs })
    const seen = { authorities: new Set<string>(), leaves: new Set<string>(), most: 0 }
    for (let hour = 2; hour <= 3 * 24; hour += 2) {
      await poll(one, 2 * hourMs, 1)
      await cluster.connect()
      if (hour % 6 === 0) {
        await poll(other, 6 * hourMs, 1)
        await cluster.connect()
        await cluster.call()
      }
      const secret = await cluster.secret()
      seen.authorities.add(secret['ca.key'] ?? '')
      seen.leaves.add(secret['tls.crt'] ?? '')
      seen.most = Math.max(seen.most, blocks(secret['ca.crt']))
    }
    expect(seen.authorities.size).toBe(3)
    expect(seen.leaves.size).toBeGreaterThan(4)
    expect(seen.most).toBe(2)
    expect(await cluster.trusted()).toEqual([(await cluster.secret())['ca.crt']])
  })
})
