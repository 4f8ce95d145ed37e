import type { Gossip } from '@carillon/gossip'
import type { Clock, Logger } from '@carillon/runtime'
import { within } from '@carillon/runtime/unstable'
import type { MemberList } from './member-list.ts'

/** How long `join` waits for the first peer, once the addresses of the peers are known. */
const peerTimeoutMs = 1000
/** How long `join` waits for DNS. Leaves time to retry a lookup that glibc has abandoned after 10 seconds. */
const lookupTimeoutMs = 15_000

interface WaitForPeerOptions {
  readonly gossip: Gossip
  readonly memberList: MemberList
  readonly clock: Clock
  readonly log: Logger
}

/**
 * Resolves once there is a peer and all peers' documents are settled, on a duplicate name, or on timeout.
 *
 * The timeout starts after the DNS lookups. Before that, this member has contacted no peer, so running alone
 * would start every task a second time, and later depose the leaders with a higher fencing token.
 */
export async function waitForPeer({ gossip, memberList, clock, log }: WaitForPeerOptions): Promise<void> {
  let check = (): void => {}
  const found = new Promise<true>(resolve => {
    check = () => {
      const { peers } = memberList
      const hasPeers = peers.length > 0 && peers.every(({ name }) => memberList.isSettled(name))
      if (hasPeers || gossip.namesake !== undefined) resolve(true)
    }
  })
  memberList.on('changed', check)
  check()
  // The lookup rejects if the network worker exits.
  const lookedUp = Promise.allSettled([gossip.joinListResolved()])
  if (!(await within(clock, lookupTimeoutMs, Promise.race([found, lookedUp]))))
    log.warn(
      { timeoutMs: lookupTimeoutMs },
      'the DNS lookup of peers failed or timed out; this member runs alone until it finds a peer',
    )
  await within(clock, peerTimeoutMs, found)
  memberList.off('changed', check)
}
