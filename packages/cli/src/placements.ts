import type { ServiceStatus } from '@carillon/core'

/** Splits a Service into one entry per placement, as its addresses may have different owners. */
export const byOwner = (service: ServiceStatus): readonly ServiceStatus[] =>
  service.placements?.map(placement => ({ ...service, ...placement })) ?? [service]
