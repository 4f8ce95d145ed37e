import type { LeaseStatus } from '../speaker/reports/status.ts'

/** The state of a DHCP client. */
interface DhcpLease {
  readonly current: { readonly address: string; readonly until: Date } | undefined
  readonly isFailing: boolean
  readonly problem?: string | undefined
  readonly mac: LeaseStatus['mac']
}

/** The status of a DHCP lease. */
export const dhcpLeaseStatus = (
  name: string,
  { current, isFailing, problem, mac }: DhcpLease,
): LeaseStatus => ({
  name,
  address: current?.address ?? null,
  until: current?.until.toISOString() ?? null,
  failing: isFailing,
  ...(problem !== undefined && { problem }),
  mac,
})
