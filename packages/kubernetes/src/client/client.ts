import { CarillonError, type Clock, type Counter, type Metrics, noMetrics } from '@carillon/runtime'
import { definedFields } from '@carillon/runtime/unstable'
import { causeOf } from '../causes.ts'
import { isFields } from '../fields.ts'
import { type Action, pathOf, queryOf } from './action.ts'
import { textOf } from './body.ts'
import { badResponse, cancelled, connectionFailure, failureOf, timeout } from './failure.ts'
import { JsonLines } from './json-lines.ts'
import { jsonText } from './json-text.ts'
import { isKubeObject, type KubeObject, type Page, type WatchEvent } from './object.ts'
import { apiVersionOf, type ResourceType, resourceName } from './resource-type.ts'
import type { HttpAnswer, HttpRequest, Transport } from './transport.ts'

/** Name of an object. */
export interface ObjectName {
  readonly namespace?: string | undefined
  readonly name: string
  /** `status` */
  readonly subresource?: string
}

/** Options of every call. */
export interface CallOptions {
  /** Cancels the call, which rejects with `API_CANCELLED`. */
  readonly signal?: AbortSignal
  /**
   * Timeout for the whole response in milliseconds; for a watch, for the response headers.
   * @default the client's timeout; at least 90 s for a watch
   */
  readonly timeoutMs?: number
}

/** Selects objects of a kind. */
export interface Selection {
  /** Absent: all namespaces. */
  readonly namespace?: string
  readonly labelSelector?: string
  readonly fieldSelector?: string
}

/** Options of a list. */
export interface ListOptions extends Selection, CallOptions {
  /** Objects in one page; absent: all in one response. */
  readonly limit?: number
  /** `continue` of the last page. */
  readonly continue?: string
  /**
   * Lists from the API server's cache, at this version or newer; `0`: at any version. Do not combine with
   * `limit`. Absent: a consistent read.
   */
  readonly resourceVersion?: string
  /** Lists only metadata, which for Nodes is a fraction of the object. */
  readonly metadataOnly?: boolean
}

/** Options of a watch. */
export interface WatchOptions extends Selection, CallOptions {
  readonly resourceVersion: string
  /** Seconds after which the server ends the watch. */
  readonly timeoutSeconds: number
  /** Only the metadata of the objects. */
  readonly metadataOnly?: boolean
  /** Called when the server has accepted the watch; the first event may take long. */
  readonly opened: () => void
  /** Called with the events of one chunk, in order; never empty. */
  readonly events: (events: readonly WatchEvent[]) => void
}

/** Format of a patch. */
export type PatchType = 'merge' | 'strategic' | 'json' | 'apply'

/** Options of a patch. */
export interface PatchOptions extends CallOptions {
  /** @default 'merge' */
  readonly type?: PatchType
  /** Owner of the fields; required by `apply`. */
  readonly fieldManager?: string
  /** Lets `apply` take over fields that other managers own. */
  readonly force?: boolean
}

/** Options of a delete. `uid` and `resourceVersion` are preconditions. */
export interface DeleteOptions extends CallOptions {
  readonly uid?: string
  readonly resourceVersion?: string
}

/** Options of a `Client`. */
export interface ClientOptions {
  readonly transport: Transport
  readonly clock: Clock
  /**
   * Timeout for a response in milliseconds.
   * @default 30000
   */
  readonly timeoutMs?: number
  /** @default 'carillon' */
  readonly userAgent?: string
  readonly metrics?: Metrics
}

const contentTypes: { readonly [Type in PatchType]: string } = {
  merge: 'application/merge-patch+json',
  strategic: 'application/strategic-merge-patch+json',
  json: 'application/json-patch+json',
  apply: 'application/apply-patch+yaml',
}

const metadataLists = 'application/json;as=PartialObjectMetadataList;g=meta.k8s.io;v=v1'
const metadataObjects = 'application/json;as=PartialObjectMetadata;g=meta.k8s.io;v=v1'

const methods: { readonly [Verb in Action['verb']]: HttpRequest['method'] } = {
  get: 'GET',
  list: 'GET',
  watch: 'GET',
  create: 'POST',
  update: 'PUT',
  patch: 'PATCH',
  delete: 'DELETE',
}

interface Call extends CallOptions {
  readonly query?: string
  readonly body?: unknown
  readonly contentType?: string
  readonly accept?: string
}

/** A response that is being received. */
interface ResponseReader {
  readonly response: HttpAnswer
  /** Runs a function that reads the body, and maps its failures to a `CarillonError`. */
  read<T>(reading: () => Promise<T>): Promise<T>
}

const metadataOf = (object: unknown): Readonly<Record<string, unknown>> =>
  isFields(object) && isFields(object.metadata) ? object.metadata : {}

function parse(text: string): unknown {
  try {
    return JSON.parse(text)
  } catch {
    return text
  }
}

/**
 * Minimum timeout for the headers of a watch, in milliseconds. Some proxies buffer the headers until the
 * first event, and the server sends a bookmark every minute.
 */
const watchTimeoutMs = 90_000

const eventTypes: ReadonlySet<unknown> = new Set(['ADDED', 'MODIFIED', 'DELETED', 'BOOKMARK'])

/**
 * A thin client for the Kubernetes API. Errors have a code, and name the verb and resource. The client
 * neither caches nor retries, except once with reloaded credentials after a 401 or a TLS verification
 * failure.
 */
export class Client implements AsyncDisposable {
  readonly #transport: Transport
  readonly #clock: Clock
  readonly #timeoutMs: number
  readonly #userAgent: string
  readonly #requests: Counter

  constructor(options: ClientOptions) {
    this.#transport = options.transport
    this.#clock = options.clock
    this.#timeoutMs = options.timeoutMs ?? 30_000
    this.#userAgent = options.userAgent ?? 'carillon'
    this.#requests = (options.metrics ?? noMetrics).counter(
      'carillon_k8s_requests_total',
      'Requests to the API server',
      ['verb', 'resource', 'result'],
    )
  }

  /** URL of the API server, for messages. */
  get server(): string {
    return this.#transport.server
  }

  /** One page of a list. */
  async list(type: ResourceType, options: ListOptions = {}): Promise<Page> {
    const action: Action = { verb: 'list', type, ...inNamespace(type, options) }
    const { labelSelector, fieldSelector, limit, resourceVersion } = options
    const query = queryOf({
      labelSelector,
      fieldSelector,
      limit,
      continue: options.continue,
      // The API server accepts a version for the first page only; afterwards `continue` implies it.
      resourceVersion: options.continue === undefined ? resourceVersion : undefined,
    })
    const accept = options.metadataOnly ? { accept: metadataLists } : {}
    const list = await this.#call(action, { ...options, ...accept, query })
    const { resourceVersion: version, continue: next } = metadataOf(list)
    if (!isFields(list) || typeof version !== 'string')
      throw badResponse(action, 'the response is not a list with a resource version')
    // An empty list may have `items: null`.
    const items = Array.isArray(list.items) ? list.items : []
    return {
      items,
      resourceVersion: version,
      ...(typeof next === 'string' && next !== '' ? { continue: next } : {}),
    }
  }

  /** Lists all pages. If the continue token expires, falls back to a list without pagination. */
  async listAll(type: ResourceType, options: ListOptions = {}): Promise<Page> {
    const pages = [await this.list(type, options)]
    for (let next = pages[0]?.continue; next !== undefined; next = pages.at(-1)?.continue) {
      try {
        pages.push(await this.list(type, { ...options, continue: next }))
      } catch (error) {
        if ((error as { code?: unknown }).code !== 'API_GONE' || options.continue !== undefined) throw error
        const { limit: _, ...whole } = options
        return this.list(type, whole)
      }
    }
    const { resourceVersion } = pages.at(-1) as Page
    return { items: pages.flatMap(({ items }) => items), resourceVersion }
  }

  get(type: ResourceType, name: ObjectName, options: CallOptions = {}): Promise<KubeObject> {
    return this.#object({ verb: 'get', type, ...name }, options)
  }

  /** Creates an object in the namespace of its metadata, and returns it as stored. */
  create(type: ResourceType, object: KubeObject, options: CallOptions = {}): Promise<KubeObject> {
    const { namespace } = object.metadata
    const body = { apiVersion: apiVersionOf(type), kind: type.kind, ...object }
    const action: Action = { verb: 'create', type, ...(namespace === undefined ? {} : { namespace }) }
    return this.#object(action, { ...options, body, contentType: 'application/json' })
  }

  /** Replaces an object or its subresource. A resource version in the metadata is a precondition. */
  update(
    type: ResourceType,
    name: ObjectName,
    object: KubeObject,
    options: CallOptions = {},
  ): Promise<KubeObject> {
    const body = { apiVersion: apiVersionOf(type), kind: type.kind, ...object }
    const action: Action = { verb: 'update', type, ...name }
    return this.#object(action, { ...options, body, contentType: 'application/json' })
  }

  /** Changes part of an object, or of its subresource. */
  patch(
    type: ResourceType,
    name: ObjectName,
    patch: unknown,
    options: PatchOptions = {},
  ): Promise<KubeObject> {
    const { fieldManager, force } = options
    const body = { query: queryOf({ fieldManager, force }), body: patch }
    const contentType = contentTypes[options.type ?? 'merge']
    return this.#object({ verb: 'patch', type, ...name }, { ...options, ...body, contentType })
  }

  async delete(type: ResourceType, name: ObjectName, options: DeleteOptions = {}): Promise<void> {
    const { uid, resourceVersion } = options
    const hasPreconditions = uid !== undefined || resourceVersion !== undefined
    const preconditions = definedFields({ uid, resourceVersion })
    const body = { apiVersion: 'v1', kind: 'DeleteOptions', preconditions }
    const action: Action = { verb: 'delete', type, ...name }
    await this.#call(action, {
      ...options,
      ...(hasPreconditions ? { body, contentType: 'application/json' } : {}),
    })
  }

  /**
   * Streams every change after `resourceVersion`. Resolves when the server closes the watch normally; rejects
   * with `API_GONE` if the version is too old.
   */
  async watch(type: ResourceType, options: WatchOptions): Promise<void> {
    const action: Action = { verb: 'watch', type, ...inNamespace(type, options) }
    const { labelSelector, fieldSelector, resourceVersion, timeoutSeconds } = options
    const query = queryOf({
      watch: true,
      allowWatchBookmarks: true,
      resourceVersion,
      timeoutSeconds,
      labelSelector,
      fieldSelector,
    })
    const timeoutMs = options.timeoutMs ?? Math.max(this.#timeoutMs, watchTimeoutMs)
    const accept = options.metadataOnly ? { accept: metadataObjects } : {}
    const call = { ...options, ...accept, timeoutMs, query }
    await this.#receive(action, call, async ({ response, read }, opened) => {
      if (response.status !== 200) throw await errorOf(action, response)
      opened()
      options.opened()
      await read(async () => {
        const lines = new JsonLines()
        for await (const chunk of response.body) {
          const events = linesOf(lines, chunk, action).map(line => eventOf(line, action))
          if (events.length > 0) options.events(events)
        }
      })
    })
  }

  /** Sends further requests on new connections, because open connections may lead to a failed server. */
  renewConnections(): void {
    this.#transport.renewConnections?.()
  }

  /** Cancels requests in flight and closes the connections. Same as `await using`. */
  close(): Promise<void> {
    return this[Symbol.asyncDispose]()
  }

  /** Cancels requests in flight and closes the connections. */
  async [Symbol.asyncDispose](): Promise<void> {
    await this.#transport[Symbol.asyncDispose]()
  }

  async #object(action: Action, call: Call): Promise<KubeObject> {
    const object = await this.#call(action, call)
    if (!isKubeObject(object)) throw badResponse(action, 'the response is not an object with metadata')
    return object
  }

  /** Sends a request and parses the whole response. */
  #call(action: Action, call: Call): Promise<unknown> {
    return this.#receive(action, call, async ({ response, read }) => {
      if (response.status >= 300) throw await read(() => errorOf(action, response))
      const text = await read(() => textOf(response))
      const body = parse(text)
      if (typeof body === 'string') throw badResponse(action, 'the response is not JSON')
      return body
    })
  }

  async #receive<T>(
    action: Action,
    call: Call,
    use: (reader: ResponseReader, opened: () => void) => Promise<T>,
  ): Promise<T> {
    const count = (result: string): void =>
      this.#requests.inc({ verb: action.verb, resource: resourceName(action.type), result })
    for (let isRetry = false; ; isRetry = true) {
      try {
        const result = await this.#receiveOnce(action, call, use)
        count('ok')
        return result
      } catch (error) {
        const failure = error instanceof CarillonError ? error : undefined
        count(failure?.code ?? 'thrown')
        // Idle connections to a failed host would be reused, and their requests would hang.
        if (failure && causeOf(failure.code) === 'connection') this.renewConnections()
        if (failure?.code !== 'API_UNAUTHORIZED' && failure?.code !== 'API_UNTRUSTED') throw error
        this.#transport.renew()
        if (isRetry) throw error
      }
    }
  }

  async #receiveOnce<T>(
    action: Action,
    call: Call,
    use: (reader: ResponseReader, opened: () => void) => Promise<T>,
  ): Promise<T> {
    const { server } = this.#transport
    const stop = new AbortController()
    const cancel = (): void => stop.abort(cancelled(action))
    if (call.signal?.aborted) throw cancelled(action)
    call.signal?.addEventListener('abort', cancel, { once: true })
    const ms = call.timeoutMs ?? this.#timeoutMs
    const cancelTimeout = this.#clock.after(ms, () => stop.abort(timeout(action, server, ms)))
    const read = async <R>(reading: () => Promise<R>): Promise<R> => {
      try {
        return await reading()
      } catch (error) {
        // After a cancellation or timeout, report the abort reason instead of the resulting connection error.
        throw stop.signal.aborted ? stop.signal.reason : connectionFailure(action, server, error)
      }
    }
    let complete = false
    try {
      const request: HttpRequest = {
        method: methods[action.verb],
        path: pathOf(action) + (call.query ?? ''),
        headers: {
          accept: call.accept ?? 'application/json',
          'user-agent': this.#userAgent,
          // Not for watches: gzip would buffer their events.
          ...(action.verb === 'list' ? { 'accept-encoding': 'gzip' } : {}),
          ...(call.contentType === undefined ? {} : { 'content-type': call.contentType }),
        },
        ...(call.body === undefined ? {} : { body: jsonText(call.body) }),
        signal: stop.signal,
      }
      const response = await read(() => this.#transport.send(request))
      const result = await use({ response, read }, cancelTimeout)
      complete = true
      return result
    } finally {
      cancelTimeout()
      call.signal?.removeEventListener('abort', cancel)
      // A body that was not read to its end must not hold its connection.
      if (!complete) stop.abort(cancelled(action))
    }
  }
}

/** A namespace is ignored for cluster-scoped kinds. */
const inNamespace = (type: ResourceType, { namespace }: Selection): { readonly namespace?: string } =>
  type.namespaced && namespace !== undefined ? { namespace } : {}

async function errorOf(action: Action, response: HttpAnswer): Promise<CarillonError> {
  const body = parse(await textOf(response))
  return failureOf(action, response.status, body, response.headers['retry-after'])
}

function linesOf(lines: JsonLines, chunk: Uint8Array, action: Action): readonly string[] {
  try {
    return lines.push(chunk)
  } catch (error) {
    throw badResponse(action, (error as RangeError).message)
  }
}

function eventOf(line: string, action: Action): WatchEvent {
  const event = parse(line)
  if (!isFields(event)) throw badResponse(action, 'the watch stream has a line that is not JSON')
  const { type, object } = event
  if (type === 'ERROR') {
    const code = isFields(object) && typeof object.code === 'number' ? object.code : 500
    throw failureOf(action, code, object)
  }
  const { resourceVersion } = metadataOf(object)
  if (!eventTypes.has(type) || typeof resourceVersion !== 'string')
    throw badResponse(action, 'the watch stream has an invalid event')
  return { type: type as WatchEvent['type'], object, resourceVersion }
}
