import { BatchView } from '../batch-view.ts'
import { check, type ErrorContext, errnoOf, failure } from '../failure.ts'
import { linux } from '../linux.ts'
import type { Native, NativeSocket } from '../native.ts'
import { growReceiveBuffer } from '../options.ts'
import { netlinkName } from '../sockaddr.ts'
import { type NetlinkMessage, readMessages } from './message.ts'

const SOL_NETLINK = 270
const NETLINK_EXT_ACK = 11
const NETLINK_GET_STRICT_CHK = 12

/** A request to the kernel. */
export interface NetlinkRequest {
  /** NETLINK_ROUTE (0), NETLINK_SOCK_DIAG. */
  readonly protocol: number
  readonly request: Uint8Array
  readonly context: ErrorContext
  /** Makes the kernel filter a dump by the attributes of the request. Linux before 4.20 returns everything. */
  readonly isStrict?: boolean
}

/**
 * Opens a netlink socket to the kernel, and calls `receive` for each message. A message body is valid only during the call.
 *
 * @param fail called with errors of the socket, and exceptions of `receive`
 */
export function openNetlink(
  native: Native,
  { protocol, context, isStrict = false }: Omit<NetlinkRequest, 'request'>,
  receive: (message: NetlinkMessage) => void,
  fail: (error: unknown) => void,
): NativeSocket {
  const socket = new native.Socket()
  const batchView = new BatchView(native.arena)
  const batch = (count: number): void => {
    try {
      if (count < 0) throw failure(count, 'receive', context)
      for (let slot = 0; slot < count; slot++) {
        const datagram = batchView.message(slot)
        if (!datagram) throw failure(errnoOf('EMSGSIZE'), 'receive', context)
        for (const message of readMessages(datagram)) receive(message)
      }
    } catch (error) {
      fail(error)
    }
  }
  try {
    check(socket.open(linux.AF_NETLINK, linux.SOCK_RAW, protocol), 'socket', context)
    growReceiveBuffer(socket, 1024 * 1024)
    socket.setInt(SOL_NETLINK, NETLINK_EXT_ACK, 1)
    if (isStrict) socket.setInt(SOL_NETLINK, NETLINK_GET_STRICT_CHK, 1)
    check(socket.bind(netlinkName(0)), 'bind', context)
    // Connecting to the kernel blocks messages from other processes.
    check(socket.connect(netlinkName(0)), 'connect', context)
    check(socket.receive(0, batch), 'uv_poll', context)
    return socket
  } catch (error) {
    socket.close()
    throw error
  }
}

/** Sends a request on a new netlink socket and calls `isLast` for each response message. Resolves once `isLast` returns true. */
export async function exchange(
  native: Native,
  options: NetlinkRequest,
  isLast: (message: NetlinkMessage) => boolean,
): Promise<void> {
  let socket: NativeSocket | undefined
  try {
    await new Promise<void>((resolve, reject) => {
      socket = openNetlink(native, options, message => isLast(message) && resolve(), reject)
      check(socket.send(options.request), 'request', options.context)
    })
  } finally {
    socket?.close()
  }
}
