import type { Advertisement, AnnouncementStatus, Protocol } from '@carillon/model'
import { isForThisNode, roleOf } from '@carillon/model/unstable'
import type { AnnouncerRunner } from './announcer-runner.ts'

/** Strips `/32` or `/128` from a host route. */
export const withoutHostPrefix = (address: string): string =>
  address.replace(address.includes(':') ? /\/128$/ : /\/32$/, '')

/** An advertisement with the state that its announcer reports. */
export interface Announcement {
  readonly advertisement: Advertisement
  /** The name of the announcer. */
  readonly announcer?: string
  readonly status: AnnouncementStatus
}

/** Returns the advertisements of one protocol with their states. Omits an announcer whose `status` throws. */
export function announcementsOf(
  runners: readonly AnnouncerRunner[],
  protocol: Protocol,
): readonly Announcement[] {
  const found: Announcement[] = []
  for (const runner of runners) {
    if (roleOf(runner.announcer).advertises !== protocol) continue
    const { desired } = runner
    const statuses = runner.status()
    const byAddress = (): ReadonlyMap<string, AnnouncementStatus> =>
      new Map(statuses.map(status => [status.address, status]))
    let map: ReadonlyMap<string, AnnouncementStatus> | undefined
    for (const [i, advertisement] of desired.entries()) {
      const { address } = advertisement
      // Fast path: statuses are in the order of the advertisements unless some are missing or duplicated.
      const next = statuses[i]
      if (next?.address !== address) map ??= byAddress()
      const status = next?.address === address ? next : map?.get(address)
      // A VRRP backup may already have taken over an address that it is not elected for.
      if (status && (status.state === 'announced' || isForThisNode(advertisement)))
        found.push({ advertisement, status, announcer: runner.announcer.name })
    }
  }
  return found
}
