import { type ClientRequest, type IncomingMessage, request as overHttp } from 'node:http'
import { request as overHttps } from 'node:https'
import type { Json } from './json.ts'
import { WatchReader } from './watching.ts'

/** The URL and credentials of a cluster. */
export interface Access {
  readonly url: string
  readonly token?: string
  readonly ca?: string
  readonly cert?: string
  readonly key?: string
}

/** A fully read HTTP response. */
export interface ApiResponse {
  readonly code: number
  readonly headers: IncomingMessage['headers']
  readonly text: string
  // The body can have any shape that the API returns.
  // biome-ignore lint/suspicious/noExplicitAny: see above
  readonly body: any
}

export interface RequestOptions {
  readonly body?: unknown
  readonly type?: string
  readonly accept?: string
  readonly headers?: Readonly<Record<string, string>>
}

/** A raw HTTP client for a cluster, so that tests control exactly what is sent. */
export class Api {
  readonly access: Access

  constructor(access: Access) {
    this.access = access
  }

  /** Sends a request and returns the response, whatever its status. */
  async request(method: string, path: string, options: RequestOptions = {}): Promise<ApiResponse> {
    const response = await this.#open(method, path, options)
    const chunks: Buffer[] = []
    for await (const chunk of response) chunks.push(chunk as Buffer)
    const text = Buffer.concat(chunks).toString('utf8')
    const json = (response.headers['content-type'] ?? '').includes('json')
    return {
      code: response.statusCode ?? 0,
      headers: response.headers,
      text,
      body: json ? JSON.parse(text) : text,
    }
  }

  /** Sends a request and returns the response body. Throws on an error status. */
  async must(method: string, path: string, options: RequestOptions = {}): Promise<Json> {
    const { code, text, body } = await this.request(method, path, options)
    if (code >= 400) throw new Error(`${method} ${path}: ${code} ${text}`)
    return body
  }

  get(path: string): Promise<Json> {
    return this.must('GET', path)
  }

  post(path: string, body: unknown): Promise<Json> {
    return this.must('POST', path, { body })
  }

  put(path: string, body: unknown): Promise<Json> {
    return this.must('PUT', path, { body })
  }

  /** A patch of a kind: `merge`, `json`, `strategic` or `apply`. */
  patch(path: string, kind: keyof typeof patchTypes, body: unknown): Promise<Json> {
    return this.must('PATCH', path, { body, type: patchTypes[kind] })
  }

  delete(path: string, body?: unknown): Promise<Json> {
    return this.must('DELETE', path, body === undefined ? {} : { body })
  }

  /** Opens a watch, which runs until the test or the server closes it. */
  async watch(path: string, options: RequestOptions = {}): Promise<WatchReader> {
    const response = await this.#open('GET', `${path}${path.includes('?') ? '&' : '?'}watch=true`, options)
    return new WatchReader(response)
  }

  #open(
    method: string,
    path: string,
    { body, type, accept, headers = {} }: RequestOptions,
  ): Promise<IncomingMessage> {
    const { url, token, ca, cert, key } = this.access
    const text = body === undefined ? undefined : typeof body === 'string' ? body : JSON.stringify(body)
    const open = url.startsWith('https:') ? overHttps : overHttp
    return new Promise((resolve, reject) => {
      const request: ClientRequest = open(
        `${url}${path}`,
        {
          method,
          agent: false,
          ...(ca === undefined ? {} : { ca }),
          ...(cert === undefined ? {} : { cert, key }),
          headers: {
            accept: accept ?? 'application/json',
            'user-agent': 'conformance/1',
            ...(text === undefined
              ? {}
              : {
                  'content-type': type ?? 'application/json',
                  'content-length': String(Buffer.byteLength(text)),
                }),
            ...(token === undefined ? {} : { authorization: `Bearer ${token}` }),
            ...headers,
          },
        },
        resolve,
      )
      request.on('error', reject)
      request.end(text)
    })
  }
}

export const patchTypes = {
  merge: 'application/merge-patch+json',
  json: 'application/json-patch+json',
  strategic: 'application/strategic-merge-patch+json',
  apply: 'application/apply-patch+yaml',
} as const
