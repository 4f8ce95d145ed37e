import { Buffer } from 'node:buffer'
import type { Clock } from '@carillon/runtime'
import type { Transport } from '../../client/transport.ts'
import { drivers, type IpamKind } from '../../ipam/connect-ipam.ts'
import type { Ipam } from '../../ipam/ipam.ts'
import { IpamClient } from '../../ipam/ipam-client.ts'
import { LoopbackServer, type ServerTls } from '../loopback-server.ts'
import { contractApi } from './contract-api.ts'
import { type Call, IpamDatabase, type Reply } from './ipam-database.ts'
import { netBoxApi } from './netbox-api.ts'
import { phpIpamApi } from './phpipam-api.ts'

const apis = { http: contractApi, netbox: netBoxApi, phpipam: phpIpamApi }

/** An IPAM for tests, reachable in memory or on the loopback interface. */
export class MockIpam extends IpamDatabase {
  /** `METHOD /path` of each request so far. */
  readonly requests: string[] = []
  /** A proxy in front of the server. `forward` passes the request on; throwing breaks the connection. */
  proxy: (call: Call, forward: () => Reply) => Reply = (_call, forward) => forward()
  readonly #kind: IpamKind

  constructor(kind: IpamKind) {
    super()
    this.#kind = kind
  }

  handle(method: string, target: string, headers: Call['headers'], text = ''): Reply {
    const { pathname: path, searchParams: query } = new URL(target, 'https://ipam.test')
    const call = { method, path, query, headers, body: text === '' ? {} : JSON.parse(text) }
    this.requests.push(`${method} ${path}`)
    return this.proxy(call, () => apis[this.#kind](this, call))
  }

  /** The real adapter on a transport in memory. */
  connect(clock: Clock): Ipam {
    return drivers[this.#kind].open(new IpamClient(this.transport(), clock), clock)
  }

  /** A transport in memory that adds the token and `headers` to each request. */
  transport(headers: Readonly<Record<string, string>> = {}): Transport {
    const credentials = drivers[this.#kind].headers(this.token)
    return {
      server: 'https://ipam.test',
      send: async request => {
        const reply = this.handle(
          request.method,
          request.path,
          { ...request.headers, ...headers, ...credentials },
          request.body,
        )
        const bytes = Buffer.from(bodyOf(reply))
        const body = (async function* () {
          yield bytes
        })()
        return { status: reply[0], headers: reply[2] ?? {}, body }
      },
      renew: () => {},
      [Symbol.asyncDispose]: async () => {},
    }
  }

  /** Serves the API under the path `/base`. */
  listen(tls: ServerTls): Promise<LoopbackServer> {
    return LoopbackServer.start(async (request, response) => {
      let text = ''
      for await (const chunk of request) text += chunk
      const reply = this.handle(
        request.method ?? '',
        request.url?.replace(/^\/base/, '') ?? '',
        request.headers,
        text,
      )
      response.writeHead(reply[0], reply[2]).end(bodyOf(reply))
    }, tls)
  }
}

const bodyOf = ([, body = '']: Reply): string => (typeof body === 'string' ? body : JSON.stringify(body))
