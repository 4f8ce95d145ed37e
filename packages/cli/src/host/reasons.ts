import type { Rewording } from '@carillon/model/unstable'

export const sameFile = 'use the same configuration file on every host'

/** Reasons in the terms of the configuration file, which has no Services, pools or advertisements. */
export const listedReasons: Rewording = {
  noMatchingAdvertisement: {
    sentence: 'the host is not in the nodes of the VIP',
    everywhere: 'none of its nodes is a member of the cluster',
    advice: 'compare the names in nodes with "carillon members"',
  },
  otherManifests: {
    sentence: 'the host has other addresses in its configuration than this host',
    everywhere: 'all candidate hosts have other addresses in their configuration',
    advice: `${sameFile}; "carillon members" shows which hosts differ`,
  },
  heldDown: { advice: 'it becomes eligible again within a minute, or after holdDownMs' },
  addressOfNode: { advice: 'give the entry an IP that no host has of its own' },
  noPeer: {
    advice:
      'check bgp.peers of the entry, and the nodes of the peers; a session carries only the family of its address unless dualStack is set',
  },
  syncGroup: { advice: 'check the links of the hosts, and the nodes of the VIPs in the sync group' },
  notOwner: { sentence: 'the host is a standby: another host won the election' },
}
