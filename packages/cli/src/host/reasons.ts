import { type Protocol, type ReasonText, reasonText, type SilenceReason } from '@carillon/model'

type Texts = Partial<Record<SilenceReason, Partial<ReasonText>>>

export const sameFile = 'use the same configuration file on every host'

/** Reasons in the terms of the configuration file, which has no Services, pools or advertisements. */
const ofOneHost: Texts = {
  noMatchingAdvertisement: {
    sentence: 'the host is not in the nodes of the VIP',
    advice: 'compare the names in nodes with "carillon members"',
  },
  otherManifests: {
    sentence: 'the host has other addresses in its configuration than this host',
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

/** The same, where a reason applies to all hosts. */
const ofAllHosts: Texts = {
  noMatchingAdvertisement: { sentence: 'none of its nodes is a member of the cluster' },
  otherManifests: { sentence: 'all candidate hosts have other addresses in their configuration' },
}

/** In BGP, `notOwner` means that `nodes` excludes the host. */
const codeOf = (because: SilenceReason, protocol: Protocol): SilenceReason =>
  because === 'notOwner' && protocol === 'bgp' ? 'noMatchingAdvertisement' : because

/** Why a host does not announce a VIP of the configuration file. */
export const listedReason = (because: SilenceReason, protocol: Protocol): ReasonText => ({
  ...reasonText(because, protocol),
  ...ofOneHost[codeOf(because, protocol)],
})

/** The parts of the text that differ for such a VIP if the reason applies to all hosts. */
export function listedEverywhere(because: SilenceReason, protocol: Protocol): Partial<ReasonText> {
  const code = codeOf(because, protocol)
  const { advice } = ofOneHost[code] ?? {}
  return { ...(advice !== undefined && { advice }), ...ofAllHosts[code] }
}
