import type { KubeObject } from '../client/object.ts'
import { isFields } from '../fields.ts'
import { type WebhookConfigurationOptions, webhookConfiguration } from './webhook-configuration.ts'

/**
 * Annotation on a ValidatingWebhookConfiguration whose list of webhooks the controllers maintain. It can then
 * be installed empty, so that no request fails before a controller is running.
 */
export const managedAnnotation = 'carillon.io/managed-webhooks'

/** Whether a configuration has the annotation. */
export const isManaged = ({ metadata }: KubeObject): boolean =>
  metadata.annotations?.[managedAnnotation] === 'true'

interface Webhook {
  readonly name: string
  readonly failurePolicy: 'Fail' | 'Ignore'
  readonly clientConfig: object
}

/**
 * The desired webhooks of a managed configuration; undefined if it is up to date.
 *
 * @param settled whether the webhook servers have had time to start; until then no webhook is switched to
 * `Fail`
 * @param isOwn whether a webhook calls these servers; other webhooks are kept unless a desired webhook has
 * their name
 */
export function managedWebhooks(
  { webhooks: present }: KubeObject,
  options: WebhookConfigurationOptions,
  bundle: string,
  settled: boolean,
  isOwn: (webhook: unknown) => boolean,
): readonly object[] | undefined {
  const live = (Array.isArray(present) ? present : []).filter(isFields)
  const wanted = (webhookConfiguration(options).webhooks as readonly Webhook[]).map(webhook => {
    const before = live.find(({ name }) => name === webhook.name)
    const fails = webhook.failurePolicy === 'Fail' && (settled || before?.failurePolicy === 'Fail')
    return {
      ...webhook,
      failurePolicy: fails ? 'Fail' : 'Ignore',
      clientConfig: { ...webhook.clientConfig, caBundle: bundle },
    }
  })
  const foreign = live.filter(webhook => !isOwn(webhook) && !wanted.some(({ name }) => name === webhook.name))
  const own = live.filter(webhook => !foreign.includes(webhook))
  return includes(own, wanted) ? undefined : [...wanted, ...foreign]
}

/** Whether a value has all fields and items of another; additional fields do not count. */
function includes(value: unknown, wanted: unknown): boolean {
  if (Array.isArray(wanted))
    return (
      Array.isArray(value) &&
      value.length === wanted.length &&
      wanted.every((item, index) => includes(value[index], item))
    )
  if (isFields(wanted))
    return isFields(value) && Object.entries(wanted).every(([key, item]) => includes(value[key], item))
  return value === wanted
}
