import type { Speaker } from '@carillon/core'
import { addressToNumber, numberToAddress } from '@carillon/model/unstable'
import {
  CarillonError,
  type Clock,
  canonicalAddress,
  familyOf,
  formatAddress,
  parseAddress,
} from '@carillon/runtime'
import { checkKnownOptions, hashOf } from '@carillon/runtime/unstable'
import { AddressSource } from './addresses/address-source.ts'
import { type Entry, EntryReader, type Protocols } from './addresses/entry-reader.ts'
import { peerResourcesOf } from './bgp.ts'
import {
  announcersOf,
  type Environment,
  environmentOf,
  expectOption,
  type HostOptions,
  hasLoopback,
  hostOptionNames,
  isSimulated,
  protocolsOf,
} from './environment.ts'
import { openGuestNode } from './guest-node.ts'
import { HealthMonitor } from './health-check.ts'
import { type HolderTerm, LeasedVipHolder, refreshingAnnouncers } from './leased-vip-holder.ts'
import type { SpeakerNode } from './node/open-node.ts'
import type { NodeOptions } from './node/options.ts'
import { shareSessions } from './shared-sessions.ts'
import type { VirtualAddress } from './virtual-address.ts'

/** Options of `holdAddress`. While `healthCheck` fails, the address is withdrawn. */
export interface HoldAddressOptions
  extends HostOptions,
    Pick<VirtualAddress, 'healthCheck' | 'layer2' | 'bgp'> {
  /**
   * Holds the address only for this term of a group with `quorum` or `leases`. The kernel drops the address's traffic when the
   * lease ends, even if this process hangs or is killed, and the abort of the term closes the holder. `holdAddress` rejects with
   * `TERM_ENDED` if the term is over, and with `CANNOT_FENCE` if the kernel cannot enforce it.
   */
  readonly term?: HolderTerm | undefined
}

/** An address that this host holds. */
export interface HeldAddress extends AsyncDisposable {
  /** Whether ARP, NDP, BGP or a custom announcer is announcing it now. */
  readonly isAnnounced: boolean
  /** Withdraws the address, and removes it from this host. */
  close(): Promise<void>
}

/** How long `holdAddress` waits for an interface to announce on. */
const announceTimeoutMs = 5000

/** Kernel state is marked with a gossip port. A holder has none, so it takes a number below the ports that gossip uses. */
const markCount = 1023

/** The largest prefix whose addresses are all added to lo. */
const maxHostBits = 8

/**
 * Announces an address from this host, without an election, and accepts its connections. Use it for the VIP of a leader, or for
 * an anycast address. If the process is killed, the host stops answering ARP and NDP for the address immediately.
 *
 * Calls with equal `bgp` options share their sessions.
 *
 * Resolves when clients on the segment can connect. It does not wait for BGP sessions, custom announcers, or a failing
 * `healthCheck`. Rejects if this host cannot announce the address, for example without CAP_NET_RAW or CAP_NET_ADMIN.
 *
 * @param address an IP, or a prefix for BGP. `192.0.2.53/24` announces the /24 and accepts that one IP, and `192.0.2.0/24`
 * accepts all its IPs, up to 256.
 *
 * @example
 * ```ts
 * import { holdAddress, join } from 'carillon'
 *
 * const group = await join({ peers: ['db-1', 'db-2', 'db-3'], quorum: ['db-1', 'db-2', 'db-3'], keyFile: 'gossip.key' })
 * group.lead('primary', async term => {
 *   await using vip = await holdAddress('10.0.0.100', { term })
 *   if (term.isValid()) await new Promise(resolve => term.signal.addEventListener('abort', resolve))
 * })
 * ```
 */
export async function holdAddress(address: string, options: HoldAddressOptions = {}): Promise<HeldAddress> {
  const known = [...hostOptionNames, 'healthCheck', 'layer2', 'bgp', 'term']
  checkKnownOptions('holdAddress', options, known, {
    via: 'announcers',
    signal: 'term',
    lease: 'term',
    while: 'healthCheck',
    interfaces: 'layer2',
  })
  const target = parseTarget(address)
  const leased = options.term === undefined ? undefined : new LeasedVipHolder(options.term, target.addresses)
  const { announcers: factories = leased && refreshingAnnouncers() } = options
  const environment = environmentOf({ ...options, announcers: factories })
  const { healthCheckIntervalMs, clock, metrics } = environment
  const { healthCheck, accept = hasLoopback(options) } = options
  if (leased && !accept)
    throw new TypeError('term requires accept, because the lease covers the address on lo')
  const source = new AddressSource(environment.node, peerResourcesOf(environment.announcers))
  const shared = environment.announcers.map(create =>
    shareSessions(create, options.network ?? globalThis, metrics),
  )
  const parts = { ...environment, announcers: shared, source, standalone: true, checkOwners: false }
  const node = await (accept
    ? openWithMark({ ...parts, ...leased?.nodeOptions(parts) }, target.addresses[0] ?? '')
    : openGuestNode(parts))
  const { speaker } = node
  let monitor: HealthMonitor | undefined
  let closed: Promise<void> | undefined
  let unfollow: (() => void) | undefined
  const close = (): Promise<void> => {
    unfollow?.()
    monitor?.[Symbol.dispose]()
    closed ??= node.abort()
    return closed
  }
  const announcers = announcersOf(speaker, environment)
  try {
    const protocols = { ...protocolsOf(announcers), isSimulated: isSimulated(environment) }
    const addresses = addressesOf(target, options, protocols)
    const entries = new Map(addresses.map(entry => [entry.key, entry]))
    const update = (): void =>
      void source.setList({ entries: monitor?.failure === undefined ? entries : new Map() })
    if (healthCheck !== undefined)
      monitor = new HealthMonitor(healthCheck, healthCheckIntervalMs, clock, update)
    await monitor?.started
    update()
    leased?.throwIfEnded()
    await node.start()
    if (monitor && addresses.some(isRouted)) await testThisHost(node, monitor, target)
    if (monitor?.failure === undefined) await untilReachable(speaker, address, clock, options.term?.signal)
    leased?.throwIfEnded()
    unfollow = leased?.follow(node, close)
  } catch (error) {
    await close()
    throw error
  }
  return {
    get isAnnounced() {
      return (
        !closed && announcers.some(announcer => announcer.status().some(({ state }) => state === 'announced'))
      )
    },
    close,
    [Symbol.asyncDispose]: close,
  }
}

const isRouted = ({ policies }: Entry): boolean => Boolean(policies[4].bgp ?? policies[6].bgp)

/** Keeps the addresses that the check connects to on this host, so that the check does not follow their routes to another host. */
async function testThisHost(
  { delivery, speaker }: SpeakerNode,
  monitor: HealthMonitor,
  target: Target,
): Promise<void> {
  const checked = monitor.targets.filter(address => target.addresses.includes(address))
  await delivery?.keepForChecks(new Set(checked), async () => {
    await monitor.recheck()
    speaker.replan()
  })
}

/** The addresses to accept, and the length of the prefix to announce if that is not a host route. */
interface Target {
  readonly addresses: readonly string[]
  readonly prefixLength?: number
}

function parseTarget(text: string): Target {
  const [, first = '', length] = /^([^/]+)(?:\/(\d{1,3}))?$/.exec(String(text)) ?? []
  const address = canonicalAddress(first) ?? ''
  const bits = address.includes(':') ? 128 : 32
  const hostBits = bits - Number(length ?? bits)
  expectOption(address !== '' && hostBits >= 0, 'the address', 'an IP address or a prefix', text)
  if (hostBits === 0) return { addresses: [address] }
  const prefixLength = bits - hostBits
  const base = addressToNumber(parseAddress(address))
  if (base % (1n << BigInt(hostBits)) !== 0n) return { addresses: [address], prefixLength }
  expectOption(
    hostBits <= maxHostBits,
    'a prefix of more than 256 addresses',
    'written with the IP to accept, as in 2001:db8::53/48',
    text,
  )
  const at = (offset: number): string =>
    formatAddress(numberToAddress(base + BigInt(offset), familyOf(address)))
  return { addresses: Array.from({ length: 2 ** hostBits }, (_, offset) => at(offset)), prefixLength }
}

function addressesOf(
  { addresses, prefixLength }: Target,
  { healthCheck, layer2, bgp }: HoldAddressOptions,
  protocols: Protocols,
): readonly Entry[] {
  const isPrefix = prefixLength !== undefined
  if (isPrefix && (protocols.bgp.length === 0 || bgp === false))
    throw new TypeError(
      'only BGP can announce a prefix: pass announcers: [bgp({ asn, peers })], or omit the prefix length',
    )
  const reader = new EntryReader(protocols)
  return addresses.map(address => {
    const entry = reader.read(address, { address, healthCheck, layer2: isPrefix ? false : layer2, bgp })
    if ('field' in entry)
      throw entry.field === 'address'
        ? cannotHold(address, entry.message)
        : new TypeError(`${entry.field || address}: ${entry.message}`)
    if (!isPrefix) return entry
    const policy = { bgp: { ...entry.policies[familyOf(address)].bgp, prefixLength } }
    return { ...entry, policies: { 4: policy, 6: policy } }
  })
}

function cannotHold(address: string, reason: string, cause?: unknown): CarillonError {
  return new CarillonError('CANNOT_ANNOUNCE', `cannot hold ${address}: ${reason}`, { address }, { cause })
}

/** The mark depends on the address, so that a restarted holder adopts its leftovers. If it is taken, the next one is used. */
async function openWithMark(options: NodeOptions & Environment, address: string): Promise<SpeakerNode> {
  for (let attempt = 0; ; attempt++) {
    const gossipPort = 1 + (((hashOf(address) >>> 0) + attempt) % markCount)
    try {
      return await openGuestNode({ ...options, accept: { ...options.accept, how: 'local', gossipPort } })
    } catch (error) {
      const isTaken = error instanceof CarillonError && error.details.gossipPort === gossipPort
      if (!isTaken || attempt === markCount) throw error
    }
  }
}

/** Resolves when ARP or NDP and local delivery have applied the address, or on abort. Rejects as soon as that is impossible. */
function untilReachable(
  speaker: Speaker,
  address: string,
  clock: Clock,
  signal?: AbortSignal,
): Promise<void> {
  const failure = (reason: string, cause?: unknown): CarillonError => cannotHold(address, reason, cause)
  const awaited = speaker.announcers.filter(
    ({ name, speakers, ability }) =>
      name.startsWith('accept') || (speakers === 'one' && ability !== undefined),
  )
  return new Promise((resolve, reject) => {
    const finish = (error?: CarillonError): void => {
      cancel()
      signal?.removeEventListener('abort', check)
      speaker.events.off('announcements:changed', check)
      if (error) reject(error)
      else resolve()
    }
    const check = (): void => {
      const [service] = speaker.plan?.services.values() ?? []
      const statuses = awaited.flatMap(announcer => announcer.status())
      const { error } = statuses.find(({ state }) => state === 'failed') ?? {}
      const [obstacle] = speaker.obstacles()
      if (signal?.aborted) finish()
      else if (error) finish(failure(error.message, error))
      else if (service?.reason) finish(failure(service.reason.message))
      else if (service?.unannounced.length)
        finish(failure(obstacle ? `this host ${obstacle.message}` : 'no announcer or BGP peer carries it'))
      else if (statuses.every(({ state }) => state === 'announced')) finish()
    }
    const cancel = clock.after(announceTimeoutMs, () =>
      finish(failure('no network interface is up to announce it on')),
    )
    speaker.events.on('announcements:changed', check)
    signal?.addEventListener('abort', check)
    check()
  })
}
