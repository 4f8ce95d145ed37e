import { BatchView } from '../batch-view.ts'
import { check, type ErrorContext, throwLater } from '../failure.ts'
import { linux } from '../linux.ts'
import type { Native } from '../native.ts'
import { netlinkName } from '../sockaddr.ts'
import { type NetlinkMessage, readMessages } from './message.ts'

/** A subscription to netlink multicast notifications. */
export interface NetlinkWatch {
  readonly protocol: number
  /** Bitmask of the multicast groups. */
  readonly groups: number
  /** A classic BPF program that selects the messages to receive. */
  readonly filter?: Uint8Array
  readonly context: ErrorContext
  /** Called with each message; its body is only valid during the call. */
  readonly each: (message: NetlinkMessage) => void
  /** Called when the kernel has dropped messages because the receive buffer was full (ENOBUFS). */
  readonly overflowed?: () => void
}

/** Subscribes to multicast groups until the result is disposed. */
export function watchNetlink(native: Native, watch: NetlinkWatch): AsyncDisposable {
  const { protocol, groups, filter, context, each, overflowed } = watch
  const socket = new native.Socket()
  const batchView = new BatchView(native.arena)
  let open = true
  try {
    check(socket.open(linux.AF_NETLINK, linux.SOCK_RAW, protocol), 'socket', context)
    if (filter) check(socket.filter(filter), 'SO_ATTACH_FILTER', context)
    check(socket.bind(netlinkName(groups)), 'bind', context)
    const received = socket.receive(0, count => {
      if (count < 0) overflowed?.()
      for (let slot = 0; slot < count && open; slot++) {
        const datagram = batchView.message(slot)
        if (!datagram) continue
        try {
          for (const message of readMessages(datagram)) each(message)
        } catch (error) {
          throwLater(error)
        }
      }
    })
    check(received, 'uv_poll', context)
  } catch (error) {
    socket.close()
    throw error
  }
  return {
    async [Symbol.asyncDispose]() {
      open = false
      socket.close()
    },
  }
}
