import { countDown, type Deadline } from '../fence.ts'
import { Channel, type ThreadPort } from './channel.ts'
import { threadModule } from './network-worker.ts'
import { type ThreadDependencies, threadConnector } from './thread-connector.ts'
import type { NetworkThreadHost } from './worker-module.ts'

interface GuardProcedures {
  set(addresses: readonly string[], deadline: Deadline): void
}

/** The side of `shareDeadlines` in the network thread. */
export function serve(port: ThreadPort, { clock, stalls }: NetworkThreadHost): void {
  let cancel = (): void => {}
  const procedures: GuardProcedures = {
    set(addresses, deadline) {
      const remainingMs = countDown(deadline, clock)
      const publish = (): void => {
        cancel()
        if (remainingMs() > 0) cancel = clock.after(remainingMs(), publish)
        stalls.setQuorumLease(port, { addresses, remainingMs })
      }
      publish()
    },
  }
  new Channel(port, procedures, {
    closed() {
      cancel()
      stalls.end(port)
    },
  })
}

/** Passes the deadlines of leased addresses to the network thread, which then stops serving them by itself. */
export function shareDeadlines(
  context: ThreadDependencies,
  addresses: readonly string[],
): { set(deadline: Deadline): Promise<void>; close(): void } {
  const connect = threadConnector(context, {
    url: threadModule('quorum-lease-guard', import.meta.url),
    serve,
  })
  let channel: Channel<GuardProcedures> | undefined
  return {
    async set(deadline) {
      channel ??= connect?.<GuardProcedures>({}, { closed: () => (channel = undefined) })
      await channel?.ask('set', addresses, deadline)
    },
    close: () => channel?.close(),
  }
}
