import { existsSync } from 'node:fs'
import { join } from 'node:path'
import {
  type Certificates,
  type Client,
  MountedCertificates,
  SecretCertificates,
  WebhookServer,
  type WebhookServerOptions,
} from '@carillon/kubernetes'
import type { Clock, Logger, Metrics } from '@carillon/runtime'
import { sleep } from '@carillon/runtime/unstable'
import type { WebhookOptions } from '../command-line/flags/in-cluster.ts'
import { tlsOptions } from './secure-metrics.ts'

interface WebhookContext {
  readonly client: Client
  readonly namespace: string
  /** Where to listen. */
  readonly address: string
  readonly source: WebhookServerOptions['source']
  readonly clock: Clock
  readonly log: Logger
  readonly metrics: Metrics
}

/** The webhooks of a controller, and their certificates. */
export interface Webhooks extends AsyncDisposable {
  readonly certificates: Certificates
  readonly listening: boolean
  /**
   * Keeps serving after the Pod has begun to terminate, until the Service has stopped routing requests to it.
   * Resolves immediately if the server is not listening.
   *
   * @param isLast whether no other controller is running by then; if so, the webhooks are set to fail open
   */
  drain(isLast: () => Promise<boolean>): Promise<void>
}

/** Retry interval in milliseconds. */
const retryMs = 5000

/** Interval for checking the certificates, in milliseconds. A rejection by the API server is detected immediately. */
const certificateCheckMs = 300_000

/**
 * Time for kube-proxy on every node to remove a Pod from the Service, in milliseconds. The Deployment's
 * termination grace period is longer.
 */
const drainMs = 10_000

/**
 * Serves the webhooks once certificates are available: from `--cert-dir` if it has any or rotation is
 * disabled, otherwise self-signed. Errors are logged and retried; the controller does not wait for the
 * webhooks.
 */
export function serveWebhooks(options: WebhookOptions, context: WebhookContext): Webhooks {
  const { client, namespace, clock, log, metrics } = context
  const { certDir } = options
  const mounted = options.disableCertRotation || existsSync(join(certDir, 'tls.crt'))
  const own = mounted
    ? undefined
    : new SecretCertificates({
        client,
        namespace,
        clock,
        log,
        metrics,
        lookMs: certificateCheckMs,
        secret: options.webhookSecret,
        service: options.certServiceName,
        webhooks: {
          namespace,
          service: options.certServiceName,
          failurePolicy: options.webhookFailurePolicy,
        },
      })
  const certificates: Certificates = own ?? new MountedCertificates({ folder: certDir, clock, log })
  const server = new WebhookServer({
    ...context,
    at: { address: context.address, port: options.webhookPort },
    certificates,
    tls: tlsOptions(options),
  })
  let [listening, closed] = [false, false]
  let cancel: (() => void) | undefined
  const start = async (): Promise<void> => {
    try {
      await server.start()
      listening = true
    } catch (error) {
      if (closed) return
      log.error({ err: error }, 'the webhooks cannot be served')
      cancel = clock.after(retryMs, () => void start())
    }
  }
  void start()
  return {
    certificates,
    get listening() {
      return listening
    },
    async drain(isLast) {
      if (!listening) return
      server.drain()
      await sleep(clock, drainMs)
      try {
        if (own && (await isLast())) await own.failOpen()
      } catch (error) {
        log.warn(
          { err: error },
          'cannot set the webhooks to fail open: changes are rejected until a controller runs',
        )
      }
    },
    async [Symbol.asyncDispose]() {
      closed = true
      cancel?.()
      await Promise.allSettled([server[Symbol.asyncDispose](), certificates[Symbol.asyncDispose]()])
    },
  }
}
