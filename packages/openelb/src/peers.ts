import { familyOf, tryParseAddress } from '@carillon/runtime'
import { isRecord, type UnknownRecord } from '@carillon/runtime/unstable'
import { listIn, type Manifest, nameOf, numberIn, recordIn, textIn } from './manifest.ts'
import type { Note, Notes } from './notes.ts'
import { groupByRack, type RackGroup, rackNumbers } from './racks.ts'
import { noteUnsupportedFields } from './unsupported-peer-fields.ts'

/** The BgpConf settings that apply to every peer. */
interface Speaker {
  readonly asn?: number
  readonly routerId?: string
  readonly racks: ReadonlyMap<string, number>
}

/** Reads the global BGP settings. Only the BgpConf named `default` is used. */
function readSpeaker(confs: readonly UnknownRecord[], notes: Notes): Speaker {
  for (const other of confs.filter(conf => nameOf(conf) !== 'default'))
    notes.on('BgpConf', nameOf(other))(
      'metadata.name',
      'only the BgpConf "default" is used: this one is skipped',
    )
  const spec = recordIn(confs.find(conf => nameOf(conf) === 'default') ?? {}, 'spec')
  const note = notes.on('BgpConf', 'default')
  if (textIn(spec, 'policy') !== undefined)
    note(
      'spec.policy',
      'is not read: write its communities and local preference into the BGPAdvertisements, and the rest into the routers',
    )
  const port = numberIn(spec, 'listenPort') ?? numberIn(spec, 'port')
  if (port !== undefined && port > 0)
    note(
      'spec.listenPort',
      `nodes connect to the routers, and do not listen: if routers have to connect to them, start the speakers with --bgp-listen 0.0.0.0:${port}`,
    )
  const asn = numberIn(spec, 'as')
  // v1alpha1 spells the field `routerID`.
  const routerId = textIn(spec, 'routerId') ?? textIn(spec, 'routerID')
  return {
    ...(asn === undefined || asn <= 0 ? {} : { asn }),
    ...(routerId === undefined ? {} : { routerId }),
    racks: rackNumbers(spec),
  }
}

const longestTimer = 65535

/** Converts the timers, which OpenELB stores as strings of whole seconds. 0 selects the default. */
function timersOf(spec: UnknownRecord, note: Note): UnknownRecord {
  const from = ['timers', 'config'].reduce(recordIn, spec)
  const read = (field: string, least: number): number | undefined => {
    const value = from[field] ?? '0'
    const text = typeof value === 'object' ? JSON.stringify(value) : String(value)
    if (Number(text) === 0) return undefined
    if (/^\d+$/.test(text) && Number(text) >= least && Number(text) <= longestTimer) return Number(text)
    const message = `"${text}" is not a number of seconds from ${least} to ${longestTimer}: using the default`
    note(`spec.timers.config.${field}`, message)
    return undefined
  }
  const [connect, hold] = [read('connectRetry', 1), read('holdTime', 3)]
  let keepalive = read('keepaliveInterval', 1)
  if (keepalive !== undefined && keepalive > (hold ?? 90)) {
    note(
      'spec.timers.config.keepaliveInterval',
      'is longer than the hold time: using a third of the hold time',
    )
    keepalive = undefined
  }
  return {
    // Always set the hold time with a keepalive time, from which it would otherwise be derived.
    ...(hold === undefined && keepalive === undefined ? {} : { holdTime: `${hold ?? 90}s` }),
    ...(keepalive === undefined ? {} : { keepaliveTime: `${keepalive}s` }),
    ...(connect === undefined ? {} : { connectTime: `${connect}s` }),
  }
}

/** Whether the session also carries routes of the IP family that the peer's address does not have. */
const hasBothFamilies = (spec: UnknownRecord, address: string): boolean =>
  listIn(spec, 'afiSafis')
    .filter(isRecord)
    .map(afiSafi => ['config', 'family'].reduce(recordIn, afiSafi).afi)
    .includes(familyOf(address) === 4 ? 'AFI_IP6' : 'AFI_IP')

/** The field and the reason that prevent a session with a peer. Empty if a session is possible. */
function skipReason(
  conf: UnknownRecord,
  remotePort: number,
  groups: readonly RackGroup[],
): readonly string[] {
  const { adminDown, peerAs, neighborAddress } = conf
  if (adminDown === true) return ['conf.adminDown', 'disables the session, which has no counterpart']
  if (typeof neighborAddress !== 'string' || !tryParseAddress(neighborAddress))
    return ['conf.neighborAddress', 'is not an IP address']
  if (!Number.isInteger(peerAs) || (peerAs as number) <= 0) return ['conf.peerAs', 'is not an AS number']
  if (remotePort > 16384) return ['transport.remotePort', `${remotePort} is above MetalLB's limit of 16384`]
  if (groups.length === 0)
    return ['conf.localAs', 'there is no BgpConf "default" with an AS number, so OpenELB announces nothing']
  return []
}

/** Generates unique names for additional objects. */
class Names {
  readonly #taken: Set<string>

  constructor(taken: readonly string[]) {
    this.#taken = new Set(taken)
  }

  /** `leaf-rack-1` */
  add(name: string, suffix: string): string {
    const tidy = suffix.toLowerCase().replace(/[^a-z0-9]+/g, '-')
    const wanted = `${name}-${tidy}`.replace(/-+$/, '')
    let found = wanted
    for (let i = 2; this.#taken.has(found); i++) found = `${wanted}-${i}`
    this.#taken.add(found)
    return found
  }
}

/** The local AS numbers. */
function ownNumbers(
  { asn }: RackGroup,
  conf: UnknownRecord,
): { readonly myASN: number; readonly localASN?: number } {
  const local = numberIn(conf, 'localAs') || asn
  if (local === asn) return { myASN: asn }
  // An iBGP session has only one AS number.
  return local === conf.peerAs ? { myASN: local } : { myASN: asn, localASN: local }
}

function writePeer(
  object: UnknownRecord,
  speaker: Speaker,
  names: Names,
  namespace: string,
  notes: Notes,
): readonly Manifest[] {
  const [name, spec] = [nameOf(object), recordIn(object, 'spec')]
  const note = notes.on('BgpPeer', name)
  // v1alpha1 names the field `config`.
  const conf = isRecord(spec.conf) ? spec.conf : recordIn(spec, 'config')
  const [transport, restart] = [recordIn(spec, 'transport'), recordIn(spec, 'gracefulRestart')]
  const remotePort = numberIn(transport, 'remotePort') ?? 0
  const selector = recordIn(spec, 'nodeSelector')
  const groups = groupByRack(selector, speaker.asn, speaker.racks)
  const [field, why] = skipReason(conf, remotePort, groups)
  if (field !== undefined && why !== undefined) {
    note(`spec.${field}`, why, field === 'conf.adminDown' ? 'warning' : 'error', 'the peer is skipped')
    return []
  }
  noteUnsupportedFields(spec, note)
  if (Object.keys(selector).length > 0 && groups.some(group => group.rack === undefined))
    note(
      'spec.nodeSelector',
      'OpenELB announces every node over each session, but in Carillon a node announces only itself: peer all nodes with the router, or it sends no traffic to the unselected nodes',
    )
  const address = String(conf.neighborAddress)
  const password = textIn(conf, 'authPassword')
  const secret = password === undefined ? undefined : names.add(name, 'password')
  const common = {
    peerASN: conf.peerAs,
    peerAddress: address,
    ...(remotePort > 0 ? { peerPort: remotePort } : {}),
    ...timersOf(spec, note),
    ...(secret === undefined ? {} : { passwordSecret: { name: secret } }),
    ...(textIn(conf, 'vrf') === undefined ? {} : { vrf: conf.vrf }),
    ...(restart.enabled === true && restart.helperOnly !== true ? { enableGracefulRestart: true } : {}),
    ...(hasBothFamilies(spec, address) ? { dualStackAddressFamily: true } : {}),
  }
  const annotations =
    transport.passiveMode === true ? { annotations: { 'carillon.io/bgp-passive': 'true' } } : {}
  const peers = groups.map((group): Manifest => {
    const numbers = ownNumbers(group, conf)
    const isElsewhere = (numbers.localASN ?? numbers.myASN) !== conf.peerAs && numbers.myASN !== conf.peerAs
    return {
      apiVersion: 'metallb.io/v1beta2',
      kind: 'BGPPeer',
      metadata: {
        name: groups.length === 1 ? name : names.add(name, group.rack ?? 'others'),
        namespace,
        ...annotations,
      },
      spec: {
        ...numbers,
        ...common,
        ...(isElsewhere && recordIn(spec, 'ebgpMultihop').enabled === true ? { ebgpMultiHop: true } : {}),
        // In a rack, each node has its own router ID.
        ...(speaker.routerId && group.rack === undefined ? { routerID: speaker.routerId } : {}),
        ...(group.selector ? { nodeSelectors: [group.selector] } : {}),
      },
    }
  })
  if (secret === undefined) return peers
  const metadata = { name: secret, namespace }
  const type = 'kubernetes.io/basic-auth'
  return [{ apiVersion: 'v1', kind: 'Secret', metadata, type, stringData: { password } }, ...peers]
}

/** Converts BgpPeers to BGPPeers, each preceded by its password Secret. */
export function writePeers(
  peers: readonly UnknownRecord[],
  confs: readonly UnknownRecord[],
  namespace: string,
  notes: Notes,
): readonly Manifest[] {
  const speaker = readSpeaker(confs, notes)
  const names = new Names(peers.map(nameOf))
  return peers.flatMap(peer => writePeer(peer, speaker, names, namespace, notes))
}
