import type { Source } from '@carillon/core'
import type { Snapshot } from '@carillon/model'
import { isFromPool } from '@carillon/model/unstable'
import { type Clock, canonicalAddress } from '@carillon/runtime'
import { sleep } from '@carillon/runtime/unstable'

/** Timeout for the first reports of the speakers in a new installation, in milliseconds. */
const timeoutMs = 5000

/**
 * Whether allocation can start. If no Service has an IP from a pool, Carillon is new in the cluster and other
 * programs may be using IPs of its pools, so every node's speaker must first report the IPs in use.
 */
const hasAllReports = ({ services, nodes, usedAddresses }: Snapshot): boolean =>
  !usedAddresses ||
  services.some(isFromPool) ||
  nodes.every(({ status }) => {
    const addresses = status.addresses.flatMap(({ address }) => canonicalAddress(address) ?? [])
    // A Node without an address runs no Pods yet.
    return addresses.length === 0 || addresses.some(address => usedAddresses.has(address))
  })

/** Resolves once the speakers have reported the IPs in use on their nodes, or after a timeout. */
export async function waitForFirstReports(source: Source, clock: Clock): Promise<void> {
  if (hasAllReports(source.current())) return
  const wait = sleep(clock, timeoutMs)
  const check = (snapshot: Snapshot): void => {
    if (hasAllReports(snapshot)) wait.wake()
  }
  source.events.on('snapshot:changed', check)
  await wait
  source.events.off('snapshot:changed', check)
}
