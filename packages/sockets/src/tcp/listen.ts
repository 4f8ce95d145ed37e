import { closeSync } from 'node:fs'
import { createServer, type Server, type Socket } from 'node:net'
import type { Endpoint, Md5Key, SocketOptions, Stream, Streams } from '@carillon/runtime'
import { Endpoints, endpointText, plainAddress, socketFamily } from '../endpoints.ts'
import { check, type ErrorContext } from '../failure.ts'
import { linux } from '../linux.ts'
import type { Native, NativeSocket } from '../native.ts'
import { applyOptions, requireTtl } from '../options.ts'
import { openSocket } from '../wildcard.ts'
import { descriptorOf } from './descriptor.ts'
import { md5Changes, md5Signature } from './md5.ts'
import { offer, withEndpoints } from './stream.ts'
import { tcpInfoOf } from './tcp-info.ts'

const BACKLOG = 2048

/**
 * Listens for TCP connections, which wait in the backlog until `accept` is called. On `::` the socket is
 * dual-stack, or IPv4-only if the host has no IPv6.
 */
export function openListener(
  native: Native,
  wanted: Endpoint,
  options: SocketOptions & { readonly md5?: readonly Md5Key[] },
): Streams {
  const context: ErrorContext = {
    operation: `TCP listener on ${endpointText(wanted)}`,
    needs: 'CAP_NET_BIND_SERVICE',
    details: { address: wanted.address, port: wanted.port },
  }
  const socket = new native.Socket()
  try {
    const at = openSocket(socket, linux.SOCK_STREAM, wanted, context)
    const family = socketFamily(at.address)
    const scope = options.device === undefined ? 0 : native.interfaceIndex(options.device)
    const endpoints = new Endpoints(family, native, scope)
    applyOptions(socket, family, options, context)
    if (options.minimumTtl !== undefined) requireTtl(socket, family, options.minimumTtl, context)
    check(socket.setInt(linux.SOL_SOCKET, linux.SO_REUSEADDR, 1), 'SO_REUSEADDR', context)
    check(socket.bind(endpoints.nameOf(at)), 'bind', context)
    const name = new Uint8Array(28)
    check(socket.localName(name), 'getsockname', context)
    const streams = new TcpStreams(native, socket, family, endpoints.endpointOf(name), context)
    streams.setMd5Keys(options.md5 ?? [])
    check(socket.listen(BACKLOG), 'listen', context)
    return streams
  } catch (error) {
    socket.close()
    throw error
  }
}

class TcpStreams implements Streams {
  readonly local: Endpoint
  readonly #native: Native
  readonly #socket: NativeSocket
  readonly #family: 4 | 6
  readonly #context: ErrorContext
  #keys: readonly Md5Key[] = []
  #server: Server | undefined

  constructor(native: Native, socket: NativeSocket, family: 4 | 6, local: Endpoint, context: ErrorContext) {
    this.#native = native
    this.#socket = socket
    this.#family = family
    this.#context = context
    this.local = local
  }

  accept(handle: (stream: Stream) => void): void {
    this.#server?.removeAllListeners('connection')
    const server = this.#server ?? this.#serve()
    server.on('connection', socket => {
      // The addresses are undefined if the peer has already disconnected.
      if (socket.remoteAddress === undefined || socket.localAddress === undefined) {
        socket.destroy()
        return
      }
      const end = (address: string, port: number | undefined): Endpoint => ({
        address: plainAddress(address, this.#native),
        port: port ?? 0,
      })
      const local = end(socket.localAddress, socket.localPort)
      const stream = withEndpoints(socket, local, end(socket.remoteAddress, socket.remotePort))
      offer(
        Object.assign(stream, { limitTtl: this.#limiter(socket) }, tcpInfoOf(this.#native, socket)),
        handle,
      )
    })
  }

  #limiter(socket: Socket): NonNullable<Stream['limitTtl']> {
    return options => {
      const own = new this.#native.Socket()
      const context: ErrorContext = { operation: `connection accepted by the ${this.#context.operation}` }
      try {
        check(own.adopt(descriptorOf(socket)), 'dup', context)
        applyOptions(own, this.#family, options, context)
        if (options.minimumTtl !== undefined) requireTtl(own, this.#family, options.minimumTtl, context)
      } finally {
        own.close()
      }
    }
  }

  #serve(): Server {
    // Node gets a duplicate, so that the original descriptor stays available for `setMd5Keys`.
    const fd = check(this.#socket.duplicate(), 'dup', this.#context)
    const server = createServer({ allowHalfOpen: true, pauseOnConnect: true })
    this.#server = server
    // An accept error, such as EMFILE. Node continues with the next connection.
    server.on('error', () => {})
    try {
      server.listen({ fd, exclusive: true, backlog: BACKLOG })
    } catch (error) {
      closeSync(fd)
      throw error
    }
    return server
  }

  setMd5Keys(all: readonly Md5Key[]): void {
    // No peer with an IPv6 address can connect to an IPv4 socket.
    const keys = all.filter(({ address }) => socketFamily(address) <= this.#family)
    const { remove, set } = md5Changes(this.#keys, keys)
    for (const key of remove) this.#apply(key, true)
    for (const key of set) this.#apply(key, false)
    this.#keys = keys
  }

  #apply(key: Md5Key, remove: boolean): void {
    const option = key.prefixLength === undefined ? linux.TCP_MD5SIG : linux.TCP_MD5SIG_EXT
    const signature = md5Signature(this.#family, key, remove, this.#native)
    const result = this.#socket.setBytes(linux.IPPROTO_TCP, option, signature)
    check(result, `TCP_MD5SIG for ${key.address}`, this.#context)
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#socket.close()
    const server = this.#server
    if (server?.listening) server.close()
  }
}
