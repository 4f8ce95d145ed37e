import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { FakeClock, RecordingLogger, RecordingMetrics } from '@carillon/core/testing'
import { type Client, connect, type OwnerReference } from '@carillon/kubernetes'
import { KubeApiServer, type KubeApiServerOptions, type NewObject } from '@carillon/test-apiserver'
import { parse } from 'yaml'
import { freePort } from '../../support/free-port.ts'

const crds = fileURLToPath(new URL('../../../deploy/crds', import.meta.url))

/** Carillon's CRDs, as installed. */
export const installedDefinitions = (): readonly NewObject[] =>
  readdirSync(crds)
    .filter(name => name.endsWith('.yaml'))
    .map(name => parse(readFileSync(join(crds, name), 'utf8')))

/** Carillon's CRDs without conversion, which would need a running webhook. */
export const definitions = (): readonly NewObject[] =>
  installedDefinitions().map(({ spec, ...definition }) => {
    const { conversion: _, ...rest } = spec as { readonly conversion?: unknown }
    return { ...definition, spec: rest }
  })

/** A test API server with Carillon's CRDs, a client for it, and a fake clock. */
export class KubeFixture implements AsyncDisposable {
  readonly clock = new FakeClock()
  readonly log: RecordingLogger = new RecordingLogger()
  readonly metrics: RecordingMetrics = new RecordingMetrics()
  readonly random = (): number => 0.5
  readonly namespace = 'metallb-system'
  readonly server: KubeApiServer
  readonly client: Client
  readonly #folder: string

  private constructor(server: KubeApiServer, client: Client, folder: string) {
    this.server = server
    this.client = client
    this.#folder = folder
  }

  /** @param without plural names of the CRDs to leave out */
  static async begin(
    options: KubeApiServerOptions = {},
    without: readonly string[] = [],
  ): Promise<KubeFixture> {
    // Use a reserved port, so that no other process takes it while a test simulates an outage.
    const server = await KubeApiServer.start({ port: await freePort(), ...options })
    for (const definition of definitions()) {
      const [plural = ''] = (definition.metadata?.name ?? '').split('.')
      if (!without.includes(plural)) await server.store.create(definition)
    }
    await server.store.create({ apiVersion: 'v1', kind: 'Namespace', metadata: { name: 'metallb-system' } })
    const folder = mkdtempSync(join(tmpdir(), 'carillon-'))
    const path = join(folder, 'kubeconfig')
    writeFileSync(path, server.kubeconfig())
    // The client's clock never advances, so no request times out and is sent twice on a busy machine.
    const { client } = await connect({ kubeconfig: path, clock: new FakeClock() })
    const fixture = new KubeFixture(server, client, folder)
    return fixture
  }

  /** Creates a LoadBalancer Service. */
  async service(name: string, extra: object = {}): Promise<void> {
    await this.server.store.create({
      apiVersion: 'v1',
      kind: 'Service',
      metadata: { name, namespace: 'default' },
      spec: { type: 'LoadBalancer', ports: [{ port: 80 }], ...extra },
    })
  }

  /** Creates a Pod and returns an owner reference to it. */
  async pod(name: string): Promise<OwnerReference> {
    const pod = await this.server.store.create({
      apiVersion: 'v1',
      kind: 'Pod',
      metadata: { name, namespace: this.namespace },
      spec: { containers: [{ name: 'speaker', image: 'carillon' }] },
    })
    return { apiVersion: 'v1', kind: 'Pod', name, uid: pod.metadata.uid as string }
  }

  async pool(name: string, addresses = '192.0.2.0/24'): Promise<void> {
    await this.server.store.create({
      apiVersion: 'metallb.io/v1beta1',
      kind: 'IPAddressPool',
      metadata: { name, namespace: this.namespace },
      spec: { addresses: [addresses] },
    })
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.client[Symbol.asyncDispose]()
    await this.server.stop()
    rmSync(this.#folder, { recursive: true })
  }
}
