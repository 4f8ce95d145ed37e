// Shared by both threads. The network thread does not load the model, which would delay its first announcement.

/**
 * The state of a VIP for which this node is elected, and the cause of the last transition. `VipState` in
 * arp/src/vip/step.ts has the diagram.
 */
export interface VipStatus {
  readonly name: 'probing' | 'deferring' | 'unconfirmed' | 'active'
  readonly cause: 'elected' | 'claimed' | 'linkChanged' | 'noReception' | 'unanswered' | 'verified'
  /** With `verified`: the IP address of the neighbour that replied. */
  readonly verifiedBy?: string
  /** With `unanswered`: another host has claimed the VIP, and has ignored the probes. This node may be unable to send. */
  readonly isContested?: boolean
}

const causeTexts: Readonly<Record<VipStatus['cause'], string>> = {
  elected: 'this node was elected without contact to its peers',
  claimed: 'another host answers or probes for it',
  linkChanged: 'this node has lost its peers or its neighbours',
  noReception: 'no other host answers for it, but the interface receives nothing',
  unanswered: 'no other host answers for it, and the interface receives frames',
  verified: 'no other host answers for it, and a neighbour replies to this node',
}

/** The state of a VIP and its cause, for logs and `carillon explain`. */
export const describeVip = ({ name, cause }: VipStatus): string => `${name}: ${causeTexts[cause]}`

/** Whether a node in this state does the work of the VIP's owner. */
export const holdsVip = ({ name }: VipStatus): boolean => name === 'active' || name === 'unconfirmed'
