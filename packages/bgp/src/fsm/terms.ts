import type { Peer } from '@carillon/model'

/** What the user's configuration calls a peer and its settings. */
export type PeerTerms = NonNullable<Peer['terms']>

/** The names in MetalLB's resources. */
export const resourceTerms: PeerTerms = {
  peer: 'BGPPeer',
  localAs: 'myASN',
  password: 'passwordSecret',
  holdTime: 'holdTime',
  dualStack: 'dualStackAddressFamily',
}
