/** An HTTP request. */
export interface HttpRequest {
  readonly method: 'GET' | 'POST' | 'PUT' | 'PATCH' | 'DELETE'
  /** Path and query. */
  readonly path: string
  readonly headers: Readonly<Record<string, string>>
  readonly body?: string
  /** Cancels the request, also while its connection is being opened or its response is being read. */
  readonly signal: AbortSignal
}

/** An HTTP response, available once its headers have arrived. */
export interface HttpAnswer {
  readonly status: number
  /** By lower-case name. */
  readonly headers: Readonly<Record<string, string | undefined>>
  /** Throws when the connection breaks. Has to be read to its end, unless the request is cancelled. */
  readonly body: AsyncIterable<Uint8Array>
}

/** Sends requests to the API server. `connect` makes one over TLS; tests can script one. */
export interface Transport extends AsyncDisposable {
  /** `https://10.96.0.1:443`; for messages. */
  readonly server: string
  send(request: HttpRequest): Promise<HttpAnswer>
  /** Called after a 401 or a TLS verification failure: the next request reloads the credentials. */
  renew(): void
  /** Sends further requests on new connections. Requests in flight are not affected. */
  renewConnections?(): void
}
