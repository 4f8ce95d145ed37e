import type { Clock, Endpoint, Network } from '@carillon/runtime'
import { signalOfHost, sleep } from '@carillon/runtime/unstable'

/** Besides the gossip port, in case a firewall drops that: the kubelet's port, and BGP's. A closed port answers too. */
const otherPorts = [10_250, 179]

const rounds = 3

/**
 * - `dead`: the host neither accepts nor refuses any connection.
 * - `stopped`: the gossip port refuses connections, so the speaker has exited.
 * - `listening`: the gossip port accepts connections. The speaker hangs, or is about to rejoin.
 * - `filtered`: the gossip port is silent, but the host may be up, and its speaker too.
 */
export type HostState = 'dead' | 'stopped' | 'listening' | 'filtered'

/**
 * Probes a host by TCP. The wait has several steps, so a pause of this process does not hide an answer that has
 * arrived.
 *
 * @param via the host's address towards its router, which outlasts a failed management link
 */
export async function probeHost(
  { network, clock }: { readonly network: Pick<Network, 'connect'>; readonly clock: Clock },
  gossip: Endpoint,
  via: string | undefined,
  waitMs: number,
): Promise<HostState> {
  const seen = new Set<HostState>()
  async function connect(target: Endpoint): Promise<void> {
    const signal = await signalOfHost(network, target, 2 * waitMs)
    if (signal === 'silent') return
    // This host may be unable to connect to `via` at all, so the gossip address decides.
    if (signal === 'failed' && target.address === via) return

    if (target !== gossip || signal === 'failed') seen.add('filtered')
    else seen.add(signal === 'accepted' ? 'listening' : 'stopped')
  }

  const targets = [gossip, ...otherPorts.map(port => ({ ...gossip, port }))]
  if (via !== undefined) targets.push(...targets.map(({ port }) => ({ address: via, port })))
  for (let round = 0; round <= rounds; round++) {
    if (round < rounds) for (const target of seen.size === 0 ? targets : [gossip]) void connect(target)
    await sleep(clock, waitMs / (rounds + 1))
    if (seen.has('listening')) return 'listening'
    if (seen.has('stopped')) return 'stopped'
  }
  return seen.size === 0 ? 'dead' : 'filtered'
}
