import type { LeaseStatus, SpeakerStatus } from '@carillon/core'

const textOf = ({ name, address, until, failing, problem }: LeaseStatus): string => {
  if (problem !== undefined)
    return address === null
      ? `${name} has no lease: ${problem}`
      : `the lease of ${address} (${name}) is not renewed, and expires at ${until}: ${problem}`
  if (address === null)
    return failing
      ? `no DHCP server offers an address for ${name}; check that a server is running and has free addresses`
      : `${name} is waiting for a DHCP server`
  return `no DHCP server renews the lease of ${address} (${name}): it expires at ${until}; check that the server is running`
}

/** One warning for each DHCP lease that is missing or cannot be renewed. */
export const dhcpLeaseWarnings = ({ leases = [] }: Pick<SpeakerStatus, 'leases'>): readonly string[] =>
  leases.filter(({ address, failing }) => failing || address === null).map(textOf)
