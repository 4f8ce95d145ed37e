import { createServer, type Server } from 'node:https'
import type { AddressInfo } from 'node:net'
import { CertificateAuthority } from '@carillon/test-apiserver'
import type { Json } from './json.ts'

/** Returns the response to a review request, or undefined to leave the request unanswered. */
export type ReviewHandler = (request: Json) => Json | undefined

/** A webhook server with its own port and its own CA. */
export class Webhook implements AsyncDisposable {
  /** The review requests received, in order. */
  readonly seen: Json[] = []
  readonly caBundle: string
  readonly #server: Server
  readonly #handlers: Map<string, ReviewHandler>

  private constructor(server: Server, caBundle: string, handlers: Map<string, ReviewHandler>) {
    this.#server = server
    this.caBundle = caBundle
    this.#handlers = handlers
  }

  static async start(hosts: readonly string[] = ['127.0.0.1']): Promise<Webhook> {
    const authority = new CertificateAuthority()
    const { certificate, key } = authority.issue({ commonName: 'webhook', hosts })
    const handlers = new Map<string, ReviewHandler>()
    const server = createServer({ cert: certificate, key }, async (request, response) => {
      let text = ''
      for await (const chunk of request) text += chunk
      const review = JSON.parse(text)
      webhook.seen.push(review.request)
      const { pathname } = new URL(request.url ?? '/', 'https://localhost')
      const answer = handlers.get(pathname)?.(review.request)
      if (answer === undefined) return
      const { apiVersion, kind } = review
      response.setHeader('content-type', 'application/json')
      response.end(JSON.stringify({ apiVersion, kind, response: { uid: review.request.uid, ...answer } }))
    })
    await new Promise<void>(resolve => server.listen(0, '127.0.0.1', resolve))
    const webhook = new Webhook(server, Buffer.from(authority.certificate).toString('base64'), handlers)
    return webhook
  }

  get port(): number {
    return (this.#server.address() as AddressInfo).port
  }

  /** Registers a handler at `path` and returns the `clientConfig` for it. */
  at(path: string, handler: ReviewHandler): Json {
    this.#handlers.set(path, handler)
    return { url: `https://127.0.0.1:${this.port}${path}`, caBundle: this.caBundle }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#server.closeAllConnections()
    await new Promise(resolve => this.#server.close(resolve))
  }
}
