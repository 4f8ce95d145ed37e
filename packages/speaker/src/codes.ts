/** Codes that this package raises, with their meanings. */
export const codes = {
  BAD_OPTIONS: 'an option of bgp() is invalid',
  CANNOT_ANNOUNCE: 'this host cannot announce the address, for example without an interface or a capability',
  CANNOT_FENCE: 'the kernel of this host cannot enforce the lease of an address',
  TERM_ENDED: 'the term ended before the address was held',
  NAME_TAKEN: 'another speaker has the same node name',
} as const
