import { createAnnouncer } from '@carillon/core/unstable'
import { guardAgainstStalls } from '@carillon/runtime/unstable'
import type { Environment } from './environment.ts'
import { libraryMessages } from './messages.ts'
import { openNode, type SpeakerNode } from './node/open-node.ts'
import type { NodeOptions } from './node/options.ts'
import { scopedMetrics } from './scoped-metrics.ts'

/** Opens a node inside another program: it has the library's messages, and its gauges end with the node. */
export async function openGuestNode(options: NodeOptions & Environment): Promise<SpeakerNode> {
  const { gossip, stallTimeoutMs, source, standalone = false } = options
  const metrics = scopedMetrics(options.metrics)
  // Gossip has its own watchdog.
  const stopGuard =
    stallTimeoutMs && !gossip ? await guardAgainstStalls(options, options.node, stallTimeoutMs) : undefined
  const cleanUp = (): void => {
    stopGuard?.()
    metrics[Symbol.dispose]()
  }
  try {
    const node = await openNode({
      ...options,
      // Stall detection reads each announcer before the engine can check it.
      announcers: options.announcers.map(
        (factory, index) => context => createAnnouncer(factory, index, context),
      ),
      messages: options.messages ?? libraryMessages(source.addressList !== undefined, standalone),
      // The state of a key needs the owner's report.
      maxReportingMembers: Number.POSITIVE_INFINITY,
      metrics,
      // The `acquired` events are the claims, and a new process does not know the earlier ones.
      claims: { areExplicit: true },
    })
    return {
      ...node,
      close: how => node.close(how).finally(cleanUp),
      abort: () => node.abort().finally(cleanUp),
    }
  } catch (error) {
    cleanUp()
    throw error
  }
}
