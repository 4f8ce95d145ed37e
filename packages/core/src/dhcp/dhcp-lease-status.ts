import type { LeaseStatus } from '../speaker/reports/status.ts'

/** The state of a DHCP client. */
interface Lease {
  readonly current: { readonly address: string; readonly until: Date } | undefined
  readonly isFailing: boolean
  readonly mac: LeaseStatus['mac']
}

/** The status of a lease. */
export const leaseStatus = (name: string, { current, isFailing, mac }: Lease): LeaseStatus => ({
  name,
  address: current?.address ?? null,
  until: current?.until.toISOString() ?? null,
  failing: isFailing,
  mac,
})
