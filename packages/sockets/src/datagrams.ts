import type { Datagrams, Endpoint, Heartbeats, RunningHeartbeats, SocketOptions } from '@carillon/runtime'
import { BatchView } from './batch-view.ts'
import { Endpoints, endpointText, socketFamily } from './endpoints.ts'
import { check, type ErrorContext, throwLater } from './failure.ts'
import { encodeProgram, minimumTtlProgram } from './filter.ts'
import { encodeHeartbeats, runningHeartbeats } from './heartbeats.ts'
import { linux } from './linux.ts'
import { type Native, type NativeSocket, WANT_HOP_LIMIT, WANT_NAME } from './native.ts'
import { applyOptions, growReceiveBuffer } from './options.ts'
import { sourceAddress } from './routing/source-address.ts'
import { openSocket } from './wildcard.ts'
import { WildcardDatagrams } from './wildcard-datagrams.ts'

const RECEIVE_BUFFER = 4 * 1024 * 1024
const nothing = new Uint8Array(0)

/** Opens a UDP socket. On `::` it is dual-stack, or IPv4-only if the host has no IPv6. */
export function openDatagrams(
  native: Native,
  wanted: Endpoint,
  options: SocketOptions & { readonly reuse?: boolean },
): Datagrams {
  const socket = openUdp(native, wanted, options)
  const { address, port } = socket.local
  if (address !== '0.0.0.0' && address !== '::') return socket
  return new WildcardDatagrams(socket, {
    sourceAddress: to => sourceAddress(native, to, options),
    openOn: own => openUdp(native, { address: own, port }, options, socket),
  })
}

/** @param wildcard a socket that already has the port */
function openUdp(
  native: Native,
  wanted: Endpoint,
  options: SocketOptions & { readonly reuse?: boolean },
  wildcard?: UdpDatagrams,
): UdpDatagrams {
  const context: ErrorContext = {
    operation: `UDP on ${endpointText(wanted)}`,
    needs: 'CAP_NET_BIND_SERVICE',
    details: { address: wanted.address, port: wanted.port },
  }
  const socket = new native.Socket()
  const set = (level: number, option: number, value: number, step: string): void => {
    check(socket.setInt(level, option, value), step, context)
  }
  try {
    const at = openSocket(socket, linux.SOCK_DGRAM, wanted, context)
    const family = socketFamily(at.address)
    const scope = options.device === undefined ? 0 : native.interfaceIndex(options.device)
    const endpoints = new Endpoints(family, native, scope)
    applyOptions(socket, family, options, context)
    set(linux.IPPROTO_IP, linux.IP_RECVTTL, 1, 'IP_RECVTTL')
    if (family === 6) set(linux.IPPROTO_IPV6, linux.IPV6_RECVHOPLIMIT, 1, 'IPV6_RECVHOPLIMIT')
    if (options.minimumTtl !== undefined) {
      // IP_MINTTL works for TCP only; a kernel filter does the same for UDP.
      const program = encodeProgram(minimumTtlProgram(options.minimumTtl))
      check(socket.filter(program), 'SO_ATTACH_FILTER', context)
    }
    // SO_REUSEADDR would let any other process that sets it take over the port unnoticed.
    if (options.reuse) set(linux.SOL_SOCKET, linux.SO_REUSEPORT, 1, 'SO_REUSEPORT')
    growReceiveBuffer(socket, RECEIVE_BUFFER)
    const local = endpoints.nameOf(at)
    check(wildcard ? wildcard.sharePort(socket, local) : socket.bind(local), 'bind', context)
    const name = new Uint8Array(28)
    check(socket.localName(name), 'getsockname', context)
    return new UdpDatagrams(native, socket, endpoints, endpoints.endpointOf(name), context)
  } catch (error) {
    socket.close()
    throw error
  }
}

class UdpDatagrams implements Datagrams {
  readonly local: Endpoint
  readonly #socket: NativeSocket
  readonly #family: 4 | 6
  readonly #endpoints: Endpoints
  readonly #batchView: BatchView
  readonly #context: ErrorContext
  /** One cached object per TTL, so that receiving a datagram allocates nothing. */
  readonly #infos: { readonly ttl?: number }[] = []
  #handle: (from: Endpoint, bytes: Uint8Array, info: { readonly ttl?: number }) => void = () => {}
  #heartbeatsEnded: () => void = () => {}
  #open = true

  constructor(
    native: Native,
    socket: NativeSocket,
    endpoints: Endpoints,
    local: Endpoint,
    context: ErrorContext,
  ) {
    this.#socket = socket
    this.#family = socketFamily(local.address)
    this.#endpoints = endpoints
    this.#batchView = new BatchView(native.arena)
    this.#context = context
    this.local = local
  }

  /** Binds `other` to this socket's port, and returns the result of `bind`. The port is shared only during that call. */
  sharePort(other: NativeSocket, name: Uint8Array): number {
    const allowReuse = (value: number): void => {
      for (const socket of [this.#socket, other]) socket.setInt(linux.SOL_SOCKET, linux.SO_REUSEADDR, value)
    }
    allowReuse(1)
    const result = other.bind(name)
    allowReuse(0)
    return result
  }

  send(to: Endpoint, bytes: Uint8Array): void {
    // An IPv4 socket cannot send to an IPv6 address.
    if (this.#family < socketFamily(to.address)) return
    this.#socket.sendTo(bytes, this.#endpoints.nameOf(to))
  }

  receive(handle: (from: Endpoint, bytes: Uint8Array, info: { readonly ttl?: number }) => void): void {
    this.#handle = handle
    if (!this.#open) return
    check(this.#socket.receive(WANT_NAME | WANT_HOP_LIMIT, this.#onBatch), 'uv_poll', this.#context)
  }

  heartbeats(heartbeats: Heartbeats, ended: () => void): RunningHeartbeats | undefined {
    const endpoints = [...heartbeats.to, ...heartbeats.from.map(({ at }) => at)]
    const isReachable = endpoints.every(({ address }) => this.#family >= socketFamily(address))
    const memory =
      this.#open && isReachable && encodeHeartbeats(heartbeats, endpoint => this.#endpoints.nameOf(endpoint))
    if (!memory || this.#socket.heartbeats(memory) < 0) return undefined
    this.#heartbeatsEnded = ended
    return runningHeartbeats(memory, heartbeats.from.length, () => {
      this.#socket.heartbeats(nothing)
    })
  }

  // A negative count is an ICMP error for an earlier datagram, which is treated as packet loss. 0 signals the
  // end of the heartbeats.
  readonly #onBatch = (count: number): void => {
    if (count === 0) this.#heartbeatsEnded()
    const batch = this.#batchView
    for (let slot = 0; slot < count && this.#open; slot++) {
      const bytes = batch.message(slot)
      if (bytes === undefined) continue
      try {
        const ttl = batch.hopLimit(slot)
        this.#handle(this.#endpoints.endpointOf(batch.name(slot)), bytes, this.#info(ttl))
      } catch (error) {
        throwLater(error)
      }
    }
  }

  #info(ttl: number): { readonly ttl?: number } {
    if (ttl < 0) return {}
    const cached = this.#infos[ttl]
    if (cached) return cached
    const info = { ttl }
    this.#infos[ttl] = info
    return info
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#open = false
    this.#socket.close()
  }
}
