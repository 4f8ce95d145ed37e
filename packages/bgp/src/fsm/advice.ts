import { AS_TRANS, capabilityCodes, notificationCodes } from '../wire/iana.ts'
import type { NotificationMessage } from '../wire/message.ts'
import type { FsmSettings } from './settings.ts'
import { resourceTerms } from './terms.ts'

const { open, cease } = notificationCodes
const key = (code: number, { code: subcode }: { readonly code: number }): string => `${code}/${subcode}`

/** Troubleshooting advice by the code and subcode of the router's NOTIFICATION, using the setting names of common routers. */
const advice: Readonly<Record<string, (settings: FsmSettings, data: Uint8Array) => string | undefined>> = {
  [key(open.code, open.subcodes.badPeerAs)]: ({ localAs, terms = resourceTerms }) =>
    `the router does not expect AS ${localAs} for this node: correct remote-as on the router, or ${terms.localAs} in the ${terms.peer}` +
    (localAs > 0xffff
      ? `; a router that supports only two-octet AS numbers needs remote-as ${AS_TRANS} (AS_TRANS)`
      : ''),
  [key(open.code, open.subcodes.badIdentifier)]: () =>
    'the router ID of this node is used by another neighbour, or the router considers it invalid: set routerID',
  [key(open.code, open.subcodes.authenticationFailure)]: ({ terms = resourceTerms }) =>
    `the router has a different password: correct ${terms.password}`,
  [key(open.code, open.subcodes.unacceptableHoldTime)]: ({ holdTimeMs, terms = resourceTerms }) =>
    `the router does not accept a hold time of ${holdTimeMs / 1000} s: set ${terms.holdTime} to a value that the router allows`,
  // If other capabilities are listed, the description of the NOTIFICATION already names them.
  [key(open.code, open.subcodes.unsupportedCapability)]: ({ families }, data) =>
    data.length === 0 || data[0] === capabilityCodes.multiprotocol
      ? `activate ${families.join(' and ')} unicast for this neighbour on the router`
      : undefined,
  [key(open.code, open.subcodes.roleMismatch)]: () =>
    'the router requires a BGP role (local-role strict-mode, require roles): this node retries with the matching role',
  [key(cease.code, cease.subcodes.maximumPrefixes)]: () =>
    'raise maximum-prefix for this neighbour on the router, and clear the session if it stays down',
  [key(cease.code, cease.subcodes.peerDeconfigured)]: () =>
    'this node is no longer configured as a neighbour on the router: configure it again',
  [key(cease.code, cease.subcodes.connectionRejected)]: () =>
    'configure the source address of this node as a neighbour on the router, and activate it',
  [key(cease.code, cease.subcodes.outOfResources)]: () =>
    'the router has too little memory or too many routes',
}

/** Advice for a NOTIFICATION from the peer; undefined if its name is self-explanatory. */
export const adviceOn = (
  { code, subcode, data }: NotificationMessage,
  settings: FsmSettings,
): string | undefined => advice[`${code}/${subcode}`]?.(settings, data)
