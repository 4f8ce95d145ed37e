import { Buffer } from 'node:buffer'
import { CarillonError } from '@carillon/runtime'
import type { Client } from '../client/client.ts'
import type { KubeObject } from '../client/object.ts'
import { type ResourceType, resourceTypes } from '../client/resource-type.ts'
import { fieldsOf } from '../fields.ts'
import { isManaged, managedWebhooks } from '../webhook/managed-webhooks.ts'
import type { WebhookConfigurationOptions } from '../webhook/webhook-configuration.ts'
import { callsOneOf } from '../webhook/webhook-host.ts'

/** The objects whose `caBundle` the API server uses to verify the webhook servers. */
export interface CaBundleTargets {
  /**
   * Name of the ValidatingWebhookConfiguration.
   * @default 'metallb-webhook-configuration'
   */
  readonly webhookConfiguration?: string
  /**
   * Names of CustomResourceDefinitions with a conversion webhook.
   * @default ['bgppeers.metallb.io']
   */
  readonly definitions?: readonly string[]
  /**
   * The webhooks to maintain in a configuration with the annotation `carillon.io/managed-webhooks: "true"`.
   * Other configurations keep their list of webhooks.
   * @default the list is not changed
   */
  readonly webhooks?: WebhookConfigurationOptions
}

interface Target {
  readonly type: ResourceType
  readonly name: string
  /** The patch that sets the CA bundle; undefined if the bundle is up to date or the object has no webhook. */
  change(object: KubeObject, bundle: string): Patch | undefined
}

interface Patch {
  readonly type: 'merge' | 'strategic'
  readonly body: object
}

/** Whether a webhook calls the servers whose CA bundle is injected. */
type IsOwn = (webhook: unknown) => boolean

const bundleOf = (webhook: unknown): unknown => fieldsOf(fieldsOf(webhook).clientConfig).caBundle

function webhookChange({ webhooks }: KubeObject, bundle: string, isOwn: IsOwn): Patch | undefined {
  const stale = (Array.isArray(webhooks) ? webhooks : []).filter(
    webhook => isOwn(webhook) && bundleOf(webhook) !== bundle,
  )
  if (stale.length === 0) return undefined
  // A strategic merge patch matches webhooks by name.
  const changed = stale.map(webhook => ({
    name: fieldsOf(webhook).name,
    clientConfig: { caBundle: bundle },
  }))
  return { type: 'strategic', body: { webhooks: changed } }
}

function definitionChange({ spec }: KubeObject, bundle: string, isOwn: IsOwn): Patch | undefined {
  const { strategy, webhook } = fieldsOf(fieldsOf(spec).conversion)
  if (strategy !== 'Webhook' || !isOwn(webhook) || bundleOf(webhook) === bundle) return undefined
  return {
    type: 'merge',
    body: { spec: { conversion: { webhook: { clientConfig: { caBundle: bundle } } } } },
  }
}

const attempts = 5

/**
 * Writes the CA bundle into the webhook configuration and CRDs, like cert-manager's CA injector. Patches only
 * outdated webhooks that call a name in the serving certificate, because MetalLB in another namespace uses
 * the same object names.
 */
export class CaBundleInjector {
  readonly #client: Client
  readonly #targets: readonly Target[]
  readonly #webhookConfiguration: string
  readonly #isOwn: IsOwn
  /** Whether an earlier `publish` succeeded, so the webhook servers have had time to start. */
  #settled = false

  /** @param serverNames the names and addresses in the serving certificate */
  constructor(client: Client, serverNames: readonly string[], targets: CaBundleTargets = {}) {
    const { webhookConfiguration = 'metallb-webhook-configuration', definitions = ['bgppeers.metallb.io'] } =
      targets
    const { webhooks } = targets
    const isOwn: IsOwn = webhook => callsOneOf(serverNames, webhook)
    this.#isOwn = isOwn
    this.#client = client
    this.#webhookConfiguration = webhookConfiguration
    this.#targets = [
      {
        type: resourceTypes.validatingWebhookConfigurations,
        name: webhookConfiguration,
        change: (object, bundle) => {
          if (!webhooks || !isManaged(object)) return webhookChange(object, bundle, isOwn)
          const changed = managedWebhooks(object, webhooks, bundle, this.#settled, isOwn)
          return changed && { type: 'merge', body: { webhooks: changed } }
        },
      },
      ...definitions.map(name => ({
        type: resourceTypes.customResourceDefinitions,
        name,
        change: (object: KubeObject, bundle: string) => definitionChange(object, bundle, isOwn),
      })),
    ]
  }

  /** Injects the CA certificates (PEM) into every target that exists. Attempts all targets, then rejects with the first error. */
  async publish(authorities: string, signal: AbortSignal): Promise<void> {
    const bundle = Buffer.from(authorities, 'utf8').toString('base64')
    const results = await Promise.allSettled(
      this.#targets.map(target => this.#inject(target, bundle, signal)),
    )
    for (const result of results) if (result.status === 'rejected') throw result.reason
    this.#settled = true
  }

  /**
   * Sets `failurePolicy: Ignore` on managed webhooks, so that changes are admitted while no webhook server
   * runs. The next process restores the policy in a later `publish`, once its webhook server has had time to
   * start.
   */
  async failOpen(signal: AbortSignal): Promise<void> {
    const target: Target = {
      type: resourceTypes.validatingWebhookConfigurations,
      name: this.#webhookConfiguration,
      change: object => {
        const { webhooks } = object
        if (!isManaged(object) || !Array.isArray(webhooks)) return undefined
        const open = webhooks.map(webhook =>
          this.#isOwn(webhook) ? { ...fieldsOf(webhook), failurePolicy: 'Ignore' } : webhook,
        )
        return { type: 'merge', body: { webhooks: open } }
      },
    }
    await this.#inject(target, '', signal)
  }

  async #inject({ type, name, change }: Target, bundle: string, signal: AbortSignal): Promise<void> {
    for (let attemptsLeft = attempts; ; attemptsLeft--) {
      try {
        const object = await this.#client.get(type, { name }, { signal })
        const wanted = change(object, bundle)
        if (wanted === undefined) return
        const { resourceVersion } = object.metadata
        await this.#client.patch(
          type,
          { name },
          { metadata: { resourceVersion }, ...wanted.body },
          { type: wanted.type, signal },
        )
        return
      } catch (error) {
        const code = error instanceof CarillonError ? error.code : undefined
        // Without the configuration no webhook is called.
        if (code === 'API_NOT_FOUND') return
        if (code !== 'API_CONFLICT' || attemptsLeft <= 1) throw error
      }
    }
  }
}
