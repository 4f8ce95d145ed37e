import type { CarillonError, Clock, Endpoint, Network } from '@carillon/runtime'
import { sleep } from '@carillon/runtime/unstable'

/** Besides the gossip port, in case a firewall drops that: the kubelet's port, and BGP's. A closed port answers too. */
const otherPorts = [10_250, 179]

/** Errors that are silence. A refusal shows that the host is up, and any other error says nothing about it. */
const silences: ReadonlySet<string> = new Set(['ETIMEDOUT', 'EHOSTUNREACH'])

const rounds = 3

/**
 * Resolves to whether a host neither accepts nor refuses any connection. The kernel answers even if the speaker is slow, stopped or
 * gone. The wait has several steps, so a pause of this process does not hide an answer that has arrived.
 */
export async function isHostSilent(
  { network, clock }: { readonly network: Pick<Network, 'connect'>; readonly clock: Clock },
  gossip: Endpoint,
  waitMs: number,
): Promise<boolean> {
  let mayBeUp = false
  async function connect(port: number): Promise<void> {
    try {
      const stream = await network.connect({ ...gossip, port }, { timeoutMs: 2 * waitMs })
      stream.on('error', () => {})
      stream.destroy()
      mayBeUp = true
    } catch (error) {
      const { code = '' } = error as CarillonError
      if (!silences.has(code)) mayBeUp = true
    }
  }

  for (let round = 0; round <= rounds && !mayBeUp; round++) {
    if (round < rounds) for (const port of [gossip.port, ...otherPorts]) void connect(port)
    await sleep(clock, waitMs / (rounds + 1))
  }
  return !mayBeUp
}
