import { CarillonError, type Endpoint, type Network } from '@carillon/runtime'

/**
 * Rejects if another speaker is using this gossip port. The port identifies the owner of addresses on lo and
 * of nftables rules, so this process would mistake the other speaker's for leftovers of a crash and remove
 * them.
 *
 * @param settings names the settings that contain the port, for the advice
 */
export async function checkGossipPortFree(
  network: Network,
  at: Endpoint,
  settings = 'the bind address and the peers',
): Promise<void> {
  const socket = await network.datagrams(at).catch((error: CarillonError) => {
    // Ignore other errors: a host that has lost its gossip address must still be cleaned up.
    if (error.code !== 'EADDRINUSE') return
    const others = at.port === 7946 ? ' (Docker Swarm and MetalLB also use 7946)' : ''
    const advice = `if a speaker already runs here, stop it first; otherwise use another port on every node, in ${settings}${others}`
    throw new CarillonError(error.code, `${error.message}: ${advice}`, error.details, { cause: error })
  })
  await socket?.[Symbol.asyncDispose]()
}
