import { type Logger, systemClock } from '@carillon/runtime'
import { removeInterfaceVips } from '@carillon/sockets/unstable'
import { removeDirectReturn } from '../direct-return/remove-direct-return.ts'
import { runNft } from '../nft/run-nft.ts'
import { usualGossipPort } from './delivery-backend.ts'
import { lockHostState } from './host-lock.ts'
import { decodeMark, markedPort } from './loopback/arp-settings.ts'
import { kernelLoopback } from './loopback/kernel-loopback.ts'
import { LoopbackBackend } from './loopback/loopback.ts'
import { NftLoader } from './nftables/nft-loader.ts'
import { guardTable } from './nftables/table-guard.ts'
import type { LocalDeliveryOptions } from './open-local-delivery.ts'

/**
 * Removes the state that a killed speaker with this gossip port left on this host: addresses on lo, ARP settings, rules and tunnels.
 * Rejects while such a speaker is running.
 *
 * @param how the speaker's `--accept` mode, if known. `local` never uses direct server return, so those rules and tunnels
 * belong to another speaker, and stay.
 * @param keepsRouted routers keep the speaker's routes for a graceful restart, so its routed VIPs are left to expire, and its rules stay
 */
export async function removeStaleState(
  gossipPort: number,
  log: Logger,
  how?: LocalDeliveryOptions['how'],
  keepsRouted = false,
): Promise<void> {
  using _lock = await lockHostState(gossipPort)
  const common = { clock: systemClock, log, gossipPort }
  await removeInterfaceVips(gossipPort)
  const loopback = kernelLoopback()
  const marked = await loopback.list()
  if (marked.some(({ metric }) => decodeMark(metric)?.port === markedPort(gossipPort))) {
    await using backend = new LoopbackBackend({ ...common, loopback })
    await backend.start()
    if (keepsRouted) backend.keepRouted()
  }
  if (keepsRouted) return
  await new NftLoader({ ...common, run: guardTable(runNft, gossipPort), changed: () => {} }).start()
  if (gossipPort === usualGossipPort && how !== 'local') await removeDirectReturn()
}
