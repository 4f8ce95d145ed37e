import { CarillonError, type Endpoint, type Md5Key, type SocketOptions } from '@carillon/runtime'
import { Endpoints, endpointText, socketFamily } from '../endpoints.ts'
import { check, type ErrorContext, errnoName } from '../failure.ts'
import { linux } from '../linux.ts'
import type { Native, NativeSocket } from '../native.ts'
import { applyOptions, requireTtl, socketError } from '../options.ts'
import { isLinkLocal } from '../sockaddr.ts'
import { md5Signature } from './md5.ts'
import { type SystemStream, streamOf } from './stream.ts'
import { tcpInfoOf } from './tcp-info.ts'

/** Options of `Network.connect`. */
export interface ConnectOptions extends SocketOptions {
  readonly from?: Partial<Endpoint>
  readonly md5?: Md5Key
  readonly timeoutMs?: number
}

/** Connects over TCP, with all options set before the first segment is sent. */
export async function connectStream(
  native: Native,
  to: Endpoint,
  options: ConnectOptions,
): Promise<SystemStream> {
  const family = socketFamily(to.address)
  const context: ErrorContext = {
    operation: `TCP to ${endpointText(to)}`,
    details: { address: to.address, port: to.port },
  }
  const socket = new native.Socket()
  try {
    const scope = options.device === undefined ? 0 : native.interfaceIndex(options.device)
    const endpoints = new Endpoints(family, native, scope)
    prepare(native, socket, family, endpoints, to, options, context)
    const started = socket.connect(endpoints.nameOf(to))
    // No packet has left this host yet, so an error comes from its own kernel, and not from a router.
    if (errnoName(started) !== 'EINPROGRESS')
      check(started, 'connect', { ...context, details: { ...context.details, isLocal: true } })
    await connected(socket, options.timeoutMs, context)
    const name = new Uint8Array(28)
    check(socket.localName(name), 'getsockname', context)
    const local = endpoints.endpointOf(name)
    check(socket.remoteName(name), 'getpeername', context)
    const stream = streamOf(check(socket.detach(), 'detach', context), local, endpoints.endpointOf(name))
    return Object.assign(stream, tcpInfoOf(native, stream))
  } finally {
    socket.close()
  }
}

function prepare(
  native: Native,
  socket: NativeSocket,
  family: 4 | 6,
  endpoints: Endpoints,
  to: Endpoint,
  options: ConnectOptions,
  context: ErrorContext,
): void {
  const { from, md5, minimumTtl } = options
  const { bytes, scope } = endpoints.scoped(to.address)
  if (isLinkLocal(bytes) && scope === 0) {
    throw new CarillonError(
      'ENODEV',
      `${context.operation}: a link-local address needs an interface that exists: name it, which a BGPPeer does with interface in place of peerAddress`,
      { ...context.details },
    )
  }
  check(socket.open(family === 4 ? linux.AF_INET : linux.AF_INET6, linux.SOCK_STREAM, 0), 'socket', context)
  applyOptions(socket, family, options, context)
  if (minimumTtl !== undefined) requireTtl(socket, family, minimumTtl, context)
  if (md5) {
    const option = md5.prefixLength === undefined ? linux.TCP_MD5SIG : linux.TCP_MD5SIG_EXT
    const signature = md5Signature(family, md5, false, native)
    check(socket.setBytes(linux.IPPROTO_TCP, option, signature), 'TCP_MD5SIG', context)
  }
  if (!from) return
  const source = { address: from.address ?? (family === 4 ? '0.0.0.0' : '::'), port: from.port ?? 0 }
  check(socket.setInt(linux.SOL_SOCKET, linux.SO_REUSEADDR, 1), 'SO_REUSEADDR', context)
  if (source.port === 0) socket.setInt(linux.IPPROTO_IP, linux.IP_BIND_ADDRESS_NO_PORT, 1)
  const binding: ErrorContext = { ...context, needs: 'CAP_NET_BIND_SERVICE' }
  check(socket.bind(endpoints.nameOf(source)), `bind to ${endpointText(source)}`, binding)
}

function connected(
  socket: NativeSocket,
  timeoutMs: number | undefined,
  context: ErrorContext,
): Promise<void> {
  return new Promise((resolve, reject) => {
    const timer =
      timeoutMs === undefined
        ? undefined
        : setTimeout(() => {
            const errno = 'ETIMEDOUT'
            const text = `${context.operation}: connect: ${errno}, no response within ${timeoutMs} ms`
            reject(
              new CarillonError(errno, text, {
                ...context.details,
                errno,
                opening: context.operation,
                timeoutMs,
              }),
            )
          }, timeoutMs)
    const finish = (): void => {
      clearTimeout(timer)
      try {
        check(socketError(socket), 'connect', context)
        resolve()
      } catch (error) {
        reject(error)
      }
    }
    try {
      check(socket.writable(finish), 'uv_poll', context)
    } catch (error) {
      clearTimeout(timer)
      reject(error)
    }
  })
}
