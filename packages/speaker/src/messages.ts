import { type Messages, operatorMessages } from '@carillon/core/unstable'
import type { ReasonText } from '@carillon/model'
import {
  causeText,
  type Rewording,
  rewordedCause,
  rewordedReason,
  type UnannouncedCause,
} from '@carillon/model/unstable'

const seeMembers = 'see the members in status()'

/** Advice that names the options and methods of the library, instead of flags and commands. */
const withoutFlags: Rewording = {
  otherClass: { advice: 'recreate the Service without spec.loadBalancerClass' },
  notAlive: { advice: 'check that its speaker is running, and that it is one of the members in status()' },
  heldDown: { advice: 'it becomes eligible again within a minute, or after holdDownMs' },
  nodeLabeledExcludeBalancers: {
    advice: 'remove the label, or create the speakers with the option ignoreExcludeLb',
  },
  nodeCordoned: { sentence: 'the node is cordoned', advice: 'uncordon it after the maintenance' },
  otherManifests: { advice: `give every node the same resources; ${seeMembers}` },
  drained: { advice: 'call undrain() on that node to make it eligible again' },
  cannotAnnounce: { advice: `${seeMembers} for the cause` },
}

const nodeSelectorAdvice = 'check the nodeSelector, and the labels in setNodes'
const noCommonNode = 'no node can announce all addresses of the entry'
const standby = 'the node is a standby: another node won the election'

/** Reasons in the terms of an address list, which has no Services, pools or advertisements. */
const ofList: Rewording = {
  ...withoutFlags,
  noMatchingAdvertisement: {
    sentence: 'the node does not match the nodeSelector of the address',
    everywhere: 'the nodeSelector does not match any node',
    advice: nodeSelectorAdvice,
  },
  noLocalEndpoints: {
    sentence: 'the node is not one of the nodes of the entry',
    everywhere: 'none of the nodes of its entry is an eligible member of the cluster',
    advice: 'check the nodes of the entry',
  },
  otherManifests: {
    sentence: 'the node has a different list of addresses or nodes than this node',
    everywhere: 'all candidate nodes have a different list of addresses or nodes',
    advice: `pass the same lists to every node; ${seeMembers}`,
  },
  addressOfNode: { advice: 'give the entry another address' },
  noPeer: {
    advice:
      'check that bgp.peers of the entry names a BGP peer; a session carries only the family of its peer address unless dualStack is set',
  },
  syncGroup: {
    sentence: noCommonNode,
    everywhere: noCommonNode,
    advice: 'check the links of the nodes',
  },
  notOwner: { sentence: standby, everywhere: standby },
}

const options = {
  sticky: 'the option sticky',
  spread: 'the option spread',
  rankRoutes: 'the option rankRoutes',
  vrrp: 'the announcer vrrp',
  name: 'the option name',
  gossipKey: 'key',
  gossipLabel: 'label',
} as const

/**
 * The messages of the library, which name its options and methods.
 *
 * @param hasList the program passes addresses, and has never seen a Service, a pool or an advertisement
 */
export function libraryMessages(hasList: boolean, standalone: boolean): Messages {
  const operator = operatorMessages(standalone)
  const rewording = hasList ? ofList : withoutFlags

  function unannounced(cause: UnannouncedCause): ReasonText {
    const text = causeText(cause)
    switch (cause.code) {
      case 'noEligibleNode':
        return rewordedCause(rewording, cause)
      case 'noSpeaker':
        return {
          ...text,
          ...(hasList && { sentence: `${cause.node} is one of the nodes of its entry, but is down` }),
          ...withoutFlags.notAlive,
        }
      case 'familyNotRouted':
        return hasList ? { ...text, advice: 'add a BGP peer of that family, or set dualStack' } : text
      case 'cannotAnnounce':
        return {
          ...text,
          advice: `correct ${hasList ? 'layer2.interfaces' : 'the interfaces of the L2Advertisement'}, or ${seeMembers}`,
        }
      case 'notAdvertised':
      case 'noNodes':
      case 'strictCheck':
      case 'strictCheckInGroup':
        return text
    }
  }

  const common: Messages = {
    ...operator,
    reason: (because, protocol) => rewordedReason(rewording, because, protocol),
    unannounced,
    option: name => options[name],
    unknownPreferredHost: unknown => ({
      ...(hasList
        ? { kind: 'Speaker', name: unknown.node, field: 'addresses' }
        : operator.unknownPreferredHost(unknown)),
      message: `the preferred host "${unknown.host}" has not joined the cluster: start it, or correct the name in ${hasList ? 'preferredNodes' : 'the L2Advertisement'} (known hosts: ${unknown.known})`,
    }),
    allExcluded:
      'no node can announce IPs, because all are labelled node.kubernetes.io/exclude-from-external-load-balancers: remove the label, or create the speakers with the option ignoreExcludeLb',
    advice: {
      ...operator.advice,
      announcementFailed: 'see the log of that node',
      isolated: 'ask another node, and check the link and the gossip key of this node',
      notReported: 'ask that node itself if this lasts',
      configDiffers: 'give every node the same resources and options',
      noBgpSession: 'see the sessions in status() for the cause',
      announcerFailed: node => `see the log of ${node} for the cause`,
      ownersDiffer: ([a, b]) => `compare the members in status() on ${a} and ${b}`,
      gossipBlocked: (port, [a, b]) => `open port ${port} between ${a} and ${b}, for UDP and TCP`,
    },
  }
  if (!hasList) return common
  return {
    ...common,
    configNoun: 'address lists',
    originOf: () => 'the address list',
    configApplied: (_, addresses) => ({ message: 'address list applied', fields: { addresses } }),
    advice: {
      ...common.advice,
      lacksConfig: 'pass the address list of the other nodes to it',
      configDiffers: 'pass the same lists to every node',
      mixedSubnets: 'replace them, or set a nodeSelector',
    },
  }
}

/** For a speaker that is sticky by default: the messages must not name an option that the program has not set. */
export const withDefaultStickiness = (messages: Messages): Messages => ({
  ...messages,
  option: name => (name === 'sticky' ? "defineAnnouncer's default of no preemption" : messages.option(name)),
})
