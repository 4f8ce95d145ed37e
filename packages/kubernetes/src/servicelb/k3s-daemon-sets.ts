import type { CallOptions, Client } from '../client/client.ts'
import { isKubeObject, type KubeObject } from '../client/object.ts'
import { resourceTypes } from '../client/resource-type.ts'
import { k3sPrefixes } from './node-selection.ts'
import { type RelatedContext, RelatedObjects } from './related-objects.ts'

/** How to disable K3s ServiceLB. K3s then deletes its DaemonSets, unless K3s was stopped first. */
export const k3sAdvice: string =
  'disable it with "disable: [servicelb]" on every K3s server; if it is already disabled, delete its DaemonSets svclb-*'

const nameOf = ({ metadata: { namespace, name } }: KubeObject): string => `${namespace}/${name}`

const k3sSelector = (prefix: string): { readonly labelSelector: string; readonly metadataOnly: true } => ({
  labelSelector: `${prefix}/nodeselector`,
  metadataOnly: true,
})

/** Lists a few DaemonSets of K3s or RKE2 ServiceLB as `namespace/name`; empty if there are none. */
export async function findK3sDaemonSets(
  client: Client,
  options: CallOptions = {},
): Promise<readonly string[]> {
  const pages = await Promise.all(
    k3sPrefixes.map(prefix =>
      client.list(resourceTypes.daemonSets, { ...options, ...k3sSelector(prefix), limit: 5 }),
    ),
  )
  return pages.flatMap(({ items }) => items.filter(isKubeObject).map(nameOf))
}

/** Why Services without a class are left alone. */
export const servedByK3s: string = `K3s ServiceLB also serves this Service, and both would write its status: ${k3sAdvice}`

/** Watches the DaemonSets of K3s and RKE2 ServiceLB, which counts as running while any of them exists. */
export class K3sDaemonSets implements AsyncDisposable {
  readonly #context: RelatedContext
  readonly #sources: readonly RelatedObjects<KubeObject>[]
  #hasWarned = false

  constructor(context: RelatedContext) {
    this.#context = context
    const changed = (): void => this.#onChanged()
    this.#sources = k3sPrefixes.map(
      prefix =>
        new RelatedObjects<KubeObject>(
          { ...context, changed },
          {
            type: resourceTypes.daemonSets,
            select: k3sSelector(prefix),
            transform: ({ metadata: { namespace = '', name = '' } }) => ({ metadata: { namespace, name } }),
            forbiddenWarning: 'may not read DaemonSets, so a running K3s ServiceLB is not detected',
          },
        ),
    )
  }

  /** Resolves once the DaemonSets have been listed. */
  async start(): Promise<void> {
    await Promise.all(this.#sources.map(source => source.start()))
  }

  /** `namespace/name` of each. */
  names(): readonly string[] {
    return this.#sources.flatMap(source => source.current().map(nameOf))
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(this.#sources.map(source => source[Symbol.asyncDispose]()))
  }

  /** Logs when K3s ServiceLB appears or disappears. */
  #onChanged(): void {
    const { log, changed } = this.#context
    const names = this.names()
    if (names.length > 0 && !this.#hasWarned)
      log.warn(
        { daemonSets: names.slice(0, 5), count: names.length },
        `K3s ServiceLB is also running: Services without a class are left to it, and it sometimes clears the status of other Services; ${k3sAdvice}`,
      )
    else if (names.length === 0 && this.#hasWarned) log.info({}, 'K3s ServiceLB has been disabled')
    this.#hasWarned = names.length > 0
    changed()
  }
}
