import { lookup } from 'node:dns/promises'
import { hostname } from 'node:os'
import { manifestsOnDisk, type ServiceStatus, type SpeakerStatus } from '@carillon/core'
import type { Config, NodeAddresses, Peer, Service, Snapshot } from '@carillon/model'
import { examine, matchesAny, nodeAddresses } from '@carillon/model/unstable'
import type { Endpoint } from '@carillon/runtime'
import type { DoctorOptions } from '../command-line/flags/doctor.ts'
import { readManifests } from '../commands/manifests.ts'
import { planOf } from '../commands/plan.ts'
import { parseAddressFlag, parseEndpoint } from '../endpoint.ts'
import type { HostSettings } from '../host/settings.ts'
import { objectsOf } from '../host/source.ts'
import { isFromDhcp } from '../host/vip-text.ts'
import { resolveJoinTargets } from '../join-targets.ts'
import type { Printer } from '../terminal.ts'
import { verdictsIn } from '../verdict-lines.ts'
import { type DoctorSettings, isOwnAddress } from './settings.ts'

/** An address and its owner, if known. */
export interface KnownAddress {
  readonly address: string
  readonly owner?: string
}

/** Information about the cluster that is collected before the checks. */
export interface DoctorContext {
  readonly node: string
  readonly status: SpeakerStatus | undefined
  readonly known: readonly KnownAddress[]
  readonly members: readonly Endpoint[]
  /** Names of members that cannot be resolved. */
  readonly unknownMembers: readonly string[]
  readonly nodeAddresses: NodeAddresses
  readonly peers: readonly Peer[]
  /** From the manifests. */
  readonly services: readonly Service[]
}

/** Collects information from the running speaker and the manifests. */
export async function collectContext(
  options: DoctorOptions,
  settings: DoctorSettings,
  file: HostSettings | undefined,
  terminal: Printer,
): Promise<DoctorContext> {
  const { status, bind } = settings
  const node = options.node ?? file?.values.node ?? status?.node ?? hostname()
  const joined = await resolveJoinTargets(settings.name('gossipJoin'), settings.join, async name =>
    (await lookup(name, { all: true })).map(({ address }) => address),
  )
  // All hosts may use the same join list, which then includes this host.
  const others = joined.found.filter(to => to.port !== bind.port || !isOwnAddress(to.address))
  const snapshot = await snapshotOf(options, file, terminal)
  const examined = snapshot && examine(snapshot)
  const named = (options.address ?? []).map(text => ({
    address: parseAddressFlag('--address', text),
  }))
  // The file has no Nodes, so its plan announces nothing.
  const listed = file?.vips?.filter(({ address, layer2 }) => layer2 !== 'off' && !isFromDhcp(address)) ?? []
  const known = new Map<string, KnownAddress>()
  const planned =
    snapshot && planOf(snapshot, { standalone: true, ignoreExcludeLb: false, brief: true }, examined)
  for (const entry of [
    ...named,
    ...listed.map(({ address }) => ({ address })),
    ...addressesOf(planned?.services ?? []),
    ...addressesOf(status?.services ?? []),
  ])
    known.set(entry.address, entry)
  // An isolated node is elected for every VIP, although another host may hold it.
  for (const { address, cause } of verdictsIn(status?.services ?? []))
    if (cause === 'isolated') known.set(address, { address })
  return {
    node,
    status,
    // Only a running speaker knows which nodes are alive, and therefore the owner of an address.
    known: [...known.values()].map(entry => (status ? entry : { address: entry.address })),
    members: membersOf(others, settings.trustsMembers ? status : undefined, node),
    unknownMembers: joined.unknown,
    nodeAddresses: nodeAddresses(snapshot?.nodes ?? [], status?.members),
    peers: examined && snapshot ? peersOf(examined.config, snapshot, node) : [],
    services: snapshot?.services ?? [],
  }
}

/** The objects of the manifests and of `--config`; undefined without both. */
async function snapshotOf(
  options: DoctorOptions,
  file: HostSettings | undefined,
  terminal: Printer,
): Promise<Snapshot | undefined> {
  if (!options.manifests && !file) return undefined
  const manifests = [...(options.manifests ?? []), ...(file?.values.manifests ?? [])]
  const recursive = Boolean(options.recursive || file?.values.recursive)
  const files = [
    ...(await manifestsOnDisk(manifests, { recursive }).read()),
    ...(file ? [{ path: 'addresses', text: '', objects: objectsOf(file) }] : []),
  ]
  const bgpPasswordFile = [
    ...(options.bgpPasswordFile ?? file?.values.bgpPasswordFile ?? []),
    ...(file?.passwordFiles ?? []),
  ]
  return (await readManifests({ manifests, bgpPasswordFile, standalone: true }, terminal, files)).snapshot
}

const addressesOf = (services: readonly Pick<ServiceStatus, 'announcements'>[]): readonly KnownAddress[] =>
  services.flatMap(({ announcements }) =>
    announcements.flatMap(announcement =>
      announcement.protocol === 'layer2' ? { address: announcement.address, owner: announcement.node } : [],
    ),
  )

function membersOf(
  given: readonly Endpoint[],
  status: SpeakerStatus | undefined,
  node: string,
): readonly Endpoint[] {
  const others = (status?.members ?? []).filter(
    ({ name, address, liveness }) => name !== node && address !== '' && liveness !== 'left',
  )
  const known = others.map(({ address }) => parseEndpoint('member', address, 7946))
  const all = new Map([...given, ...known].map(to => [`${to.address} ${to.port}`, to]))
  return [...all.values()]
}

function peersOf(config: Config, snapshot: Snapshot, node: string): readonly Peer[] {
  const labels = snapshot.nodes.find(({ metadata }) => metadata.name === node)?.metadata.labels ?? {
    'kubernetes.io/hostname': node,
  }
  return config.peers.filter(({ nodeSelectors }) => matchesAny(nodeSelectors, labels))
}
