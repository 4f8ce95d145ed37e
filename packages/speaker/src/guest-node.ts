import { guardAgainstStalls } from '@carillon/runtime/unstable'
import type { Environment } from './environment.ts'
import { libraryMessages } from './messages.ts'
import { openNode, type SpeakerNode } from './node/open-node.ts'
import type { NodeOptions } from './node/options.ts'
import { scopedMetrics } from './scoped-metrics.ts'

/** The kernel checks lifetimes about once a second, so a VIP leaves lo within ten seconds of the end of the process. */
const lifetimeSeconds = 8

/** Opens a node inside another program: its VIPs expire without the process, and its gauges end with the node. */
export async function openGuestNode(options: NodeOptions & Environment): Promise<SpeakerNode> {
  const { accept, gossip, stallTimeoutMs, source, standalone = false } = options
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
      messages: libraryMessages(source.addressList !== undefined, standalone),
      // The state of a key needs the owner's report.
      maxReportingMembers: Number.POSITIVE_INFINITY,
      metrics,
      ...(accept && { accept: { lifetimeSeconds, ...accept } }),
    })
    return { ...node, close: () => node.close().finally(cleanUp), abort: () => node.abort().finally(cleanUp) }
  } catch (error) {
    cleanUp()
    throw error
  }
}
