import { check, type ErrorContext } from '../failure.ts'
import { linux } from '../linux.ts'
import { type NativeSocket, native } from '../native.ts'
import { errorIn } from './error.ts'
import { openNetlink } from './exchange.ts'
import { kinds } from './message.ts'
import { type Command, type TableFamily, transaction } from './nftables.ts'

/** Runs an nftables transaction. It can wait seconds for another program's, so it runs on the thread pool. */
export async function commit(
  commands: readonly Command[],
  context: ErrorContext,
  family: TableFamily = 'inet',
): Promise<void> {
  let socket: NativeSocket | undefined
  try {
    await new Promise<void>((resolve, reject) => {
      socket = openNetlink(
        native(),
        { protocol: linux.NETLINK_NETFILTER, context },
        message => {
          if (message.kind !== kinds.error) return
          const error = errorIn(message, 'commit', context)
          if (error) reject(error)
          else resolve()
        },
        reject,
      )
      const bytes = transaction(commands, 1, family)
      // A transaction is one datagram, and the default buffer holds only a few hundred rules.
      socket.setInt(linux.SOL_SOCKET, linux.SO_SNDBUFFORCE, bytes.length + 1024)
      socket
        .sendLater(bytes)
        .then(result => check(result, 'request', context))
        .catch(reject)
    })
  } finally {
    // Closing the socket of a transaction waits for an RCU grace period.
    await socket?.closeLater()
  }
}
