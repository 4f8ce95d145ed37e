import { check, type ErrorContext } from '../failure.ts'
import { linux } from '../linux.ts'
import { type NativeSocket, native } from '../native.ts'
import { errorIn } from '../netlink/error.ts'
import { openNetlink } from '../netlink/exchange.ts'
import { kinds } from '../netlink/message.ts'
import { type Command, query } from '../netlink/nftables.ts'

/** Queries nftables over one socket, because closing such a socket can wait for another program's transaction. */
export class TableReader {
  readonly #context: ErrorContext
  /** The kernel answers in order. */
  readonly #waiting: ((error: unknown) => void)[] = []
  #socket: NativeSocket | undefined

  constructor(context: ErrorContext) {
    this.#context = context
  }

  /** Resolves if the object exists. The kernel looks for it before this method returns. */
  find(command: Command): Promise<void> {
    const context = this.#context
    return new Promise((resolve, reject) => {
      this.#socket ??= openNetlink(
        native(),
        { protocol: linux.NETLINK_NETFILTER, context },
        message => {
          if (message.kind === kinds.error) this.#waiting.shift()?.(errorIn(message, 'read', context))
        },
        error => this.#settleAll(error),
      )
      check(this.#socket.send(query(command, 1, 'inet')), 'read', context)
      this.#waiting.push(error => (error ? reject(error) : resolve()))
    })
  }

  #settleAll(error: unknown): void {
    for (const settle of this.#waiting.splice(0)) settle(error)
  }

  async close(): Promise<void> {
    this.#settleAll(new Error('the fence was removed'))
    await this.#socket?.closeLater()
  }
}
