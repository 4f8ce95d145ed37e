import type { CarillonError, Endpoint, Network } from '@carillon/runtime'

/**
 * Rejects if another speaker is using this gossip port. The port identifies the owner of addresses on lo and
 * of nftables rules, so this process would mistake the other speaker's for leftovers of a crash and remove
 * them.
 */
export async function checkGossipPortFree(network: Network, at: Endpoint): Promise<void> {
  const socket = await network.datagrams(at).catch((error: CarillonError) => {
    // Ignore other errors: a host that has lost its gossip address must still be cleaned up.
    if (error.code === 'EADDRINUSE') throw error
  })
  await socket?.[Symbol.asyncDispose]()
}
