import type { AddressFault } from '@carillon/core'
import type { Plan } from '@carillon/model'
import { isHostVip } from '@carillon/model/unstable'
import type { ProblemGroup } from '../verdict-lines.ts'

/** A VIP that no node announces, with the speaker's own cause. */
export type Outage = Pick<AddressFault, 'address' | 'message' | 'advice'>

/** The Services that use an address, except the generated Services of a host's VIPs. */
export function writtenServices(plan: Plan | undefined, address: string): readonly string[] {
  const keys = plan?.addresses.get(address)?.services ?? []
  return keys.filter(key => !isHostVip(plan?.services.get(key)))
}

/**
 * The outage of each unannounced VIP, by address. The verdict stands in for a missing fault: a fault follows
 * a grace period, and a speaker lists only a limited number of faults.
 */
export function findOutages(
  problems: readonly ProblemGroup[],
  faults: readonly AddressFault[],
): ReadonlyMap<string, Outage> {
  const outages = new Map<string, Outage>()
  for (const { verdict, addresses } of problems) {
    if (verdict.cause !== 'noEligibleNode') continue
    const [first = ''] = addresses
    for (const address of addresses) {
      // A group has only the message of its first VIP.
      const message = verdict.message.replaceAll(first, address)
      outages.set(address, { address, message, advice: verdict.advice })
    }
  }
  for (const fault of faults) if (fault.code === 'unannounced') outages.set(fault.address, fault)
  return outages
}
