import { familyOf, formatAddress, tryParseAddress, tryParseDuration } from '@carillon/runtime'
import type { FieldPath } from '../../resources/field-path.ts'
import type { BGPPeer } from '../../resources/types.generated.ts'
import { invalidValue } from '../../resources/value-kinds.ts'
import type { BfdProfile, Peer } from '../config.ts'
import { missing } from '../missing.ts'
import { type CompiledSelector, compileSelectors } from '../selector.ts'
import { type PasswordSources, resolvePassword } from './password.ts'
import { parsePeerAnnotations, ttlSecurityPath } from './peer-annotations.ts'

/** The objects that a peer may refer to. */
export interface PeerReferences extends PasswordSources {
  readonly bfdProfiles: ReadonlyMap<string, BfdProfile>
  /** True for an object that exists but is invalid: references to it are not reported. */
  isUnreadable(kind: string, name: string): boolean
}

/** A peer with comparable node selectors. */
export type ComparablePeer = Peer & { readonly nodeSelectors: readonly CompiledSelector[] }

type Spec = BGPPeer['spec']
type Address = Pick<Peer, 'peerAddress' | 'interface' | 'sourceAddress' | 'vrf' | 'peerPort'>
type Timers = Pick<Peer, 'holdTimeMs' | 'keepaliveTimeMs' | 'connectTimeMs'>
type AsNumbers = Pick<Peer, 'myAsn' | 'peerAsn' | 'localAsn' | 'dynamicAsn'>

const isAsn = (value: number): boolean => Number.isInteger(value) && value >= 1 && value <= 0xffffffff

function parseAsNumbers(spec: Spec, path: FieldPath): AsNumbers {
  const { myASN, peerASN = 0, localASN, dynamicASN, ebgpMultiHop } = spec
  const check = (field: 'myASN' | 'peerASN' | 'localASN', value: number): void => {
    if (!isAsn(value)) path.at(field).error(`${value} is not an AS number: it must be from 1 to 4294967295`)
  }
  check('myASN', myASN)
  if (localASN !== undefined) check('localASN', localASN)
  // Clients that always write the field send 0 for an absent value.
  if (peerASN !== 0) check('peerASN', peerASN)
  if (dynamicASN !== undefined && dynamicASN !== 'internal' && dynamicASN !== 'external') {
    path.at('dynamicASN').error(`"${String(dynamicASN)}" is not a valid dynamicASN: use internal or external`)
  }
  if (peerASN === 0 && dynamicASN === undefined) {
    path
      .at('peerASN')
      .error(
        'is missing: give the AS number of the peer, or dynamicASN (internal or external)',
        'whole',
        'missingField',
      )
  } else if (peerASN !== 0 && dynamicASN !== undefined) {
    path
      .at('dynamicASN')
      .error('peerASN and dynamicASN exclude each other: remove one of them', 'whole', 'conflict')
  }
  if (ebgpMultiHop && peerASN === myASN) {
    path
      .at('ebgpMultiHop')
      .error(
        'is for peers in another AS, and peerASN is myASN: remove it, since sessions within an AS may be multi-hop anyway',
      )
  }
  return {
    myAsn: myASN,
    ...(peerASN !== 0 && { peerAsn: peerASN }),
    ...(localASN !== undefined && { localAsn: localASN }),
    ...(dynamicASN !== undefined && { dynamicAsn: dynamicASN }),
  }
}

function parseLiteral(text: string | undefined, path: FieldPath): string | undefined {
  if (!text) return undefined
  const bytes = tryParseAddress(text)
  if (!bytes) path.error(invalidValue('address', text))
  return bytes && formatAddress(bytes)
}

function parsePeerAddress({ peerAddress, interface: device }: Spec, path: FieldPath): string | undefined {
  const address = parseLiteral(peerAddress, path)
  if (address !== undefined && /^fe[89ab]/.test(address) && !device)
    path.warning(
      `${address} is a link-local address, which is not enough to find the peer: write interface, such as interface: eth0, in place of peerAddress`,
    )
  return address
}

function parseAddresses(spec: Spec, path: FieldPath): Address {
  const { interface: device, vrf, peerPort } = spec
  const peerAddress = parsePeerAddress(spec, path.at('peerAddress'))
  const sourceAddress = parseLiteral(spec.sourceAddress, path.at('sourceAddress'))
  if (!spec.peerAddress && !device) {
    path
      .at('peerAddress')
      .error('is missing: write peerAddress, or interface to find the peer there', 'whole', 'missingField')
  } else if (spec.peerAddress && device) {
    path
      .at('interface')
      .error('peerAddress and interface exclude each other: remove one of them', 'whole', 'conflict')
  }
  if (peerAddress && sourceAddress && familyOf(peerAddress) !== familyOf(sourceAddress)) {
    path
      .at('sourceAddress')
      .warning(
        `${sourceAddress} cannot reach ${peerAddress}, which is of the other family: the session will not come up`,
      )
  }
  if (!(Number.isInteger(peerPort) && peerPort >= 0 && peerPort <= 65535)) {
    path.at('peerPort').error(`${peerPort} is not a valid TCP port: it must be from 1 to 65535`)
  }
  return {
    ...(peerAddress && { peerAddress }),
    ...(device && { interface: device }),
    ...(sourceAddress && { sourceAddress }),
    ...(vrf && { vrf }),
    // v1beta1 objects may have 0 for the default.
    peerPort: peerPort === 0 ? 179 : peerPort,
  }
}

function parseMs(text: string | undefined, path: FieldPath): number | undefined {
  if (text === undefined) return undefined
  const ms = tryParseDuration(text)
  if (ms === undefined) path.error(invalidValue('duration', text))
  else if (ms < 0) path.error(`${text} is negative`)
  else return ms
  return undefined
}

function parseTimers(spec: Spec, path: FieldPath): Timers {
  const hold = parseMs(spec.holdTime, path.at('holdTime'))
  const keepalive = parseMs(spec.keepaliveTime, path.at('keepaliveTime'))
  const connect = parseMs(spec.connectTime, path.at('connectTime'))
  if (connect !== undefined && !(connect % 1000 === 0 && connect >= 1000 && connect <= 65_535_000)) {
    path
      .at('connectTime')
      .error(`${spec.connectTime} is invalid: it must be whole seconds, from 1s to 65535s`)
  }
  const connectTime = connect === undefined ? {} : { connectTimeMs: connect }
  const proposed = hold ?? (keepalive === undefined ? undefined : 3 * keepalive)
  if (proposed === undefined) return connectTime
  // An OPEN carries whole seconds (RFC 4271 section 4.2), 0 for no hold timer.
  const holdTimeMs = Math.trunc(proposed / 1000) * 1000
  const [at, written] =
    hold === undefined
      ? [
          path.at('keepaliveTime'),
          `${spec.keepaliveTime} makes a hold time of ${proposed / 1000}s, three times as long, which`,
        ]
      : [path.at('holdTime'), `${spec.holdTime}`]
  if (holdTimeMs !== 0 && holdTimeMs < 3000) {
    at.error(`${written} is too short: the hold time must be 0s for none, or at least 3s`)
  } else if (holdTimeMs > 65_535_000) at.error(`${written} is too long: the hold time can be at most 65535s`)
  if (keepalive !== undefined && keepalive > proposed) {
    path
      .at('keepaliveTime')
      .error(`${spec.keepaliveTime} is longer than the hold time of ${spec.holdTime}: a third of it is usual`)
  }
  return { ...connectTime, holdTimeMs, keepaliveTimeMs: Math.min(keepalive ?? proposed / 3, holdTimeMs) }
}

function parseRouterId(text: string | undefined, path: FieldPath): string | undefined {
  const id = parseLiteral(text, path)
  if (id === undefined) return undefined
  if (familyOf(id) === 6) {
    path.error(
      `${id} is an IPv6 address, and a BGP identifier has 4 bytes: leave it out, or write an IPv4 address such as 192.0.2.1`,
    )
  } else if (id === '0.0.0.0')
    path.error('0.0.0.0 is not a valid BGP identifier: use another address, or omit the field')
  else if (/^(0|127|22[4-9]|2[345]\d)\./.test(id))
    path.warning(
      `${id} is not a unicast address, and older routers reject it: use another address, or omit the field`,
    )
  return id
}

function parseBfd(
  spec: Spec,
  { bfdProfiles, isUnreadable }: PeerReferences,
  path: FieldPath,
): string | undefined {
  const name = spec.bfdProfile
  if (!name) return undefined
  const profile = bfdProfiles.get(name)
  if (!profile) {
    if (isUnreadable('BFDProfile', name))
      path.dependencyError(`BFDProfile "${name}" cannot be used: correct it first`)
    else
      path.error(
        `${missing('BFDProfile', name, bfdProfiles.keys())}: create it, or name one that exists`,
        'whole',
        'missingObject',
      )
  } else if (profile.echoMode && spec.ebgpMultiHop) {
    path.warning(`BFDProfile "${name}" has echoMode, which is not used over several hops (RFC 5883)`)
  }
  return name
}

/** Parses a BGPPeer of version v1beta2; `whole` is the object. */
export function parsePeer(
  { metadata, spec, ...rest }: BGPPeer,
  references: PeerReferences,
  whole: FieldPath,
): ComparablePeer {
  const path = whole.at('spec')
  const annotations = whole.at('metadata').at('annotations')
  const extras = parsePeerAnnotations(metadata.annotations, annotations)
  if (extras.ttlSecurity !== undefined && spec.ebgpMultiHop) {
    ttlSecurityPath(annotations).error(
      'and ebgpMultiHop exclude each other: remove ebgpMultiHop, and give the number of hops here',
      'whole',
      'conflict',
    )
  }
  if (spec.disableMP) path.at('disableMP').warning('is deprecated and has no effect: remove it')
  const routerId = parseRouterId(spec.routerID, path.at('routerID'))
  const bfdProfile = parseBfd(spec, references, path.at('bfdProfile'))
  return {
    name: metadata.name,
    ...parseAsNumbers(spec, path),
    ...parseAddresses(spec, path),
    ...parseTimers(spec, path),
    ...(routerId && { routerId }),
    nodeSelectors: compileSelectors(spec.nodeSelectors, path.at('nodeSelectors')),
    ...resolvePassword({ metadata, spec, ...rest }, references, path),
    ...(bfdProfile && { bfdProfile }),
    gracefulRestart: spec.enableGracefulRestart ?? false,
    ebgpMultiHop: spec.ebgpMultiHop ?? false,
    dualStackAddressFamily: spec.dualStackAddressFamily,
    ...extras,
  }
}
