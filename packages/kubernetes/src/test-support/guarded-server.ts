import type { ServerResponse } from 'node:http'
import { certificates } from './certificates.ts'
import { LoopbackServer, type ServerTls } from './loopback-server.ts'

const emptyList = JSON.stringify({ kind: 'NodeList', metadata: { resourceVersion: '1' }, items: [] })

/** Responds with an empty list. */
export const respondWithList = (response: ServerResponse, status = 200, body: string = emptyList): void => {
  response.writeHead(status, { 'content-type': 'application/json' }).end(body)
}

export interface GuardedServer {
  readonly server: LoopbackServer
  /** The `Authorization` of each request. */
  readonly authorizations: readonly (string | undefined)[]
}

/** A server that returns an empty NodeList for these bearer tokens, and 401 otherwise. */
export async function guardedServer(
  tokens: readonly string[],
  tls: ServerTls = { cert: certificates.serverOne, key: certificates.serverOneKey },
  port = 0,
): Promise<GuardedServer> {
  const authorizations: (string | undefined)[] = []
  const server = await LoopbackServer.start(
    (request, response) => {
      const { authorization } = request.headers
      authorizations.push(authorization)
      respondWithList(response, tokens.some(token => authorization === `Bearer ${token}`) ? 200 : 401)
    },
    tls,
    port,
  )
  return { server, authorizations }
}
