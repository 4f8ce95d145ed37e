import { type Connection, formatAddress, unmap } from '@carillon/runtime'
import { linux, littleEndian } from '../linux.ts'
import { isLinkLocal, type Zones } from '../sockaddr.ts'
import { flags, request, u32 } from './attributes.ts'
import { copyOf, type NetlinkMessage, requireBody } from './message.ts'

/** SOCK_DIAG_BY_FAMILY: the message type of the request and of each socket in the response. */
export const SOCKET_BY_FAMILY = 20
const SOCK_DESTROY = 21
const TCP_ESTABLISHED = 1
const TCP_LISTEN = 10
/** All states except TIME_WAIT (6). */
const ANY_STATE = 0xfff & ~(1 << 6)
const INET_DIAG_REQ_BYTECODE = 1
const INET_DIAG_BC_D_COND = 8

/** `struct inet_diag_req_v2` (linux/inet_diag.h) for TCP. */
function selection(socketFamily: 4 | 6, states: number): Uint8Array {
  const out = new Uint8Array(56)
  out[0] = socketFamily === 4 ? linux.AF_INET : linux.AF_INET6
  out[1] = linux.IPPROTO_TCP
  out.set(u32(states), 4)
  return out
}

/** Requests the listening IPv4 or IPv6 sockets, which the kernel keeps in a separate list. */
export const listenersRequest = (socketFamily: 4 | 6): Uint8Array =>
  request(SOCKET_BY_FAMILY, flags.dump, selection(socketFamily, 1 << TCP_LISTEN), [])

/** Requests all TCP sockets that are not listening. */
export const allConnectionsRequest = (socketFamily: 4 | 6): Uint8Array =>
  request(SOCKET_BY_FAMILY, flags.dump, selection(socketFamily, ANY_STATE & ~(1 << TCP_LISTEN)), [])

/** Builds the request that destroys the socket of a response. Its `struct inet_diag_sockid` has a cookie, which no later socket matches. */
export function destroyRequest({ body }: NetlinkMessage): Uint8Array {
  const bytes = copyOf(body)
  const head = selection(bytes[0] === linux.AF_INET ? 4 : 6, ANY_STATE)
  head.set(bytes.subarray(4, 52), 8)
  return request(SOCK_DESTROY, flags.command, head, [])
}

/**
 * Requests the TCP connections to `remote`, filtered by a one-instruction inet_diag bytecode program.
 * Includes only established connections unless `all` is set.
 */
export function connectionsRequest(socketFamily: 4 | 6, remote: Uint8Array, all: boolean): Uint8Array {
  const program = new Uint8Array(12 + remote.length)
  const view = new DataView(program.buffer)
  // Jump to the end of the program to accept the socket, or beyond the end to reject it.
  program[0] = INET_DIAG_BC_D_COND
  program[1] = program.length
  view.setUint16(2, program.length + 4, littleEndian)
  program[4] = remote.length === 4 ? linux.AF_INET : linux.AF_INET6
  program[5] = remote.length * 8
  // Any port.
  view.setInt32(8, -1, littleEndian)
  program.set(remote, 12)
  const states = all ? ANY_STATE : 1 << TCP_ESTABLISHED
  return request(SOCKET_BY_FAMILY, flags.dump, selection(socketFamily, states), [
    [INET_DIAG_REQ_BYTECODE, program],
  ])
}

/**
 * Parses `struct inet_diag_msg`: family (1), state (1), timer (1), retransmissions (1), then in network byte
 * order local port (2), remote port (2), local address (16), remote address (16); then the interface that it is
 * bound to (4). Throws `SHORT_READ`.
 */
export function readConnection({ body }: NetlinkMessage, zones: Zones): Connection {
  requireBody(body, 44, 'a socket message')
  const bytes = copyOf(body)
  const size = bytes[0] === linux.AF_INET ? 4 : 16
  const link = body.getUint32(40, littleEndian)
  const address = (at: number): string => {
    const raw = bytes.subarray(at, at + size)
    const text = formatAddress(unmap(raw))
    return link !== 0 && isLinkLocal(raw) ? `${text}%${zones.interfaceName(link) || link}` : text
  }
  return {
    local: { address: address(8), port: body.getUint16(4) },
    remote: { address: address(24), port: body.getUint16(6) },
  }
}
