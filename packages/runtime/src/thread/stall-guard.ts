import { Channel, type ThreadPort } from './channel.ts'
import { threadModule } from './network-worker.ts'
import { StallWatchdog } from './stall-watchdog.ts'
import { type ThreadDependencies, threadConnector } from './thread-connector.ts'
import type { NetworkThreadHost } from './worker-module.ts'

interface GuardProcedures {
  watch(node: string, timeoutMs: number): void
}

/** The side of `guardAgainstStalls` in the network thread. */
export function serve(port: ThreadPort, { clock, stalls }: NetworkThreadHost): void {
  let watchdog: StallWatchdog | undefined
  const procedures: GuardProcedures = {
    watch(node, timeoutMs) {
      watchdog = new StallWatchdog({
        clock,
        timeoutMs,
        ping: () => mainThread.ask('ping').catch(() => {}),
        stalled: () => stalls.begin(port, node),
        resumed: () => stalls.end(port),
      })
      watchdog.start()
    },
  }
  const mainThread = new Channel<{ ping(): void }>(port, procedures, {
    closed() {
      watchdog?.stop()
      stalls.end(port)
    },
  })
}

/** Reports the `Stalls` of a node without gossip, until the returned function is called. */
export async function guardAgainstStalls(
  context: ThreadDependencies,
  node: string,
  timeoutMs: number,
): Promise<() => void> {
  const connect = threadConnector(context, { url: threadModule('stall-guard', import.meta.url), serve })
  const channel = connect?.<GuardProcedures>({ ping() {} }, {})
  await channel?.ask('watch', node, timeoutMs)
  return () => channel?.close()
}
