import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { type Clock, emptySnapshot, type Snapshot, systemClock } from '@carillon/core'
import { RecordingLogger, RecordingMetrics } from '@carillon/core/testing'
import {
  type Client,
  connect,
  SecretCertificates,
  type SecretCertificatesOptions,
  WebhookServer,
} from '@carillon/kubernetes'
import { formatEndpoint } from '@carillon/runtime'

/** Options for a controller's webhook server and certificates. */
export interface ControllerWebhooksOptions extends Partial<SecretCertificatesOptions> {
  /** Clock for certificate management. Everything else uses the system clock, because TLS does. */
  readonly clock?: Clock
  readonly source?: { current(): Snapshot }
}

/** The webhook server of one controller, with its certificate manager. */
export class ControllerWebhooks implements AsyncDisposable {
  readonly log: RecordingLogger = new RecordingLogger()
  readonly metrics: RecordingMetrics = new RecordingMetrics()
  readonly client: Client
  readonly certificates: SecretCertificates
  readonly server: WebhookServer
  readonly #folder: string

  private constructor(client: Client, folder: string, namespace: string, options: ControllerWebhooksOptions) {
    const { log, metrics } = this
    this.client = client
    this.#folder = folder
    this.certificates = new SecretCertificates({
      client,
      namespace,
      clock: systemClock,
      log,
      metrics,
      hosts: ['127.0.0.1'],
      ...options,
    })
    this.server = new WebhookServer({
      at: { address: '127.0.0.1', port: 0 },
      source: options.source ?? { current: () => emptySnapshot },
      client,
      namespace,
      certificates: this.certificates,
      clock: systemClock,
      log,
      metrics,
      // On a busy machine, the API server may respond more slowly than the default timeout allows.
      readTimeoutMs: 60_000,
    })
  }

  /** Creates the webhook server without starting it. */
  static async prepare(
    kubeconfig: string,
    namespace: string,
    options: ControllerWebhooksOptions = {},
  ): Promise<ControllerWebhooks> {
    const folder = mkdtempSync(join(tmpdir(), 'hooks-'))
    const path = join(folder, 'kubeconfig')
    writeFileSync(path, kubeconfig)
    const { client } = await connect({ kubeconfig: path })
    return new ControllerWebhooks(client, folder, namespace, options)
  }

  /** Creates and starts the webhook server. */
  static async start(
    kubeconfig: string,
    namespace: string,
    options: ControllerWebhooksOptions = {},
  ): Promise<ControllerWebhooks> {
    const hooks = await ControllerWebhooks.prepare(kubeconfig, namespace, options)
    await hooks.server.start()
    return hooks
  }

  /** The server's base URL, such as `https://127.0.0.1:9443`. */
  get url(): string {
    return `https://${formatEndpoint(this.server.local)}`
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.server[Symbol.asyncDispose]()
    await this.certificates[Symbol.asyncDispose]()
    await this.client[Symbol.asyncDispose]()
    rmSync(this.#folder, { recursive: true })
  }
}
