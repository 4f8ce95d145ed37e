import { type Clock, consoleLogger, type Logger, type LoggerLike, systemClock } from '@carillon/runtime'
import { checkKnownOptions, toLogger } from '@carillon/runtime/unstable'
import { InformerFollower, type InformerLike, type InformerSubscription } from './informer-follower.ts'
import { InformerRevisions } from './informer-revisions.ts'

export type { InformerLike, InformerSubscription }

/** Options of `followInformer` and `informerSource`. */
export interface InformerOptions {
  /** @default warnings and errors go to the console */
  readonly log?: LoggerLike
  /** @default the system clock */
  readonly clock?: Clock
}

/**
 * Starts an informer of `@kubernetes/client-node`, and restarts it within three seconds after each error. Calls `onList`
 * with all objects and their revision, for `setAddresses`: first after a successful list request, even an empty one, and then
 * after changes. During an API server outage, `onList` is not called. An error thrown by `onList` is logged. Do not start or stop
 * the informer yourself.
 */
export function followInformer<T>(
  informer: InformerLike<T>,
  onList: (objects: readonly T[], list: { readonly revision: string | undefined }) => void,
  options?: InformerOptions,
): InformerSubscription
/**
 * Follows several informers of one cluster. `onList` gets the objects of each, and is not called until all have synced. The
 * revision is the highest of their resource versions. Pass its value on unchanged: `setAddresses` finds the revision of each
 * informer by it, so that a node is outdated if any of its informers lags.
 *
 * @example
 * ```text
 * followInformer([ips, pods], ([ipList, podList], { revision }) => speaker.setAddresses(entriesOf(ipList, podList), { revision }))
 * ```
 */
export function followInformer<const Objects extends readonly unknown[]>(
  informers: { readonly [I in keyof Objects]: InformerLike<Objects[I]> },
  onList: (
    lists: { readonly [I in keyof Objects]: readonly Objects[I][] },
    list: { readonly revision: string | undefined },
  ) => void,
  options?: InformerOptions,
): InformerSubscription
export function followInformer(
  informers: InformerLike<unknown> | readonly InformerLike<unknown>[],
  onList: (objects: never, list: { readonly revision: string | undefined }) => void,
  options: InformerOptions = {},
): InformerSubscription {
  const settings = { ...informerSettings('followInformer', options), onList: onList as OnList }
  if (![informers].flat().every(informer => typeof informer?.on === 'function'))
    throw new TypeError(
      'followInformer: informer must be a result of makeInformer(), or a list of such results',
    )
  if (typeof onList !== 'function') settings.log.warn({}, 'followInformer: onList must be a function')
  if (!Array.isArray(informers)) return new InformerFollower(informers as InformerLike<unknown>, settings)
  if (informers.length === 0 || new Set(informers).size < informers.length)
    throw new TypeError('followInformer needs an informer, or a list of distinct informers')
  return followAll(informers, settings)
}

type OnList = (objects: readonly unknown[], list: { readonly revision: string | undefined }) => void

function followAll(
  informers: readonly InformerLike<unknown>[],
  { onList, ...settings }: { readonly log: Logger; readonly clock: Clock; readonly onList: OnList },
): InformerSubscription {
  const revisions = new InformerRevisions(informers)
  const unsynced = new Set(informers)
  const followers = informers.map(
    informer =>
      new InformerFollower(informer, {
        ...settings,
        onList() {
          unsynced.delete(informer)
          if (unsynced.size > 0) return undefined
          return revisions.deliver(onList)
        },
      }),
  )
  const synced = Promise.all(followers.map(follower => follower.synced)).then(() => {})
  // Awaiting `synced` is optional.
  synced.catch(() => {})
  const close = async (): Promise<void> => {
    revisions[Symbol.dispose]()
    await Promise.all(followers.map(follower => follower.close()))
  }
  return { synced, close, [Symbol.asyncDispose]: close }
}

/** Checks the options, and applies their defaults. */
export function informerSettings(subject: string, options: InformerOptions): { log: Logger; clock: Clock } {
  checkKnownOptions(subject, options, ['log', 'clock'], { logger: 'log' })
  return { log: toLogger(options.log ?? consoleLogger('warn')), clock: options.clock ?? systemClock }
}
