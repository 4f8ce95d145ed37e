import { readFile } from 'node:fs/promises'
import type { ClusterChannel } from '@carillon/core'
import {
  Gossip,
  KeyFile,
  type KeyFileOptions,
  Keyring,
  type MemberlistConfig,
  type ProfileName,
  parseMemberlistConfig,
  profiles,
} from '@carillon/gossip'
import { requireKey } from '@carillon/gossip/unstable'
import {
  CarillonError,
  type Clock,
  type Endpoint,
  formatEndpoint,
  type Logger,
  type Member,
  type Membership,
  type MembershipEvents,
  type MembershipState,
  type Metrics,
  type Network,
  systemClock,
} from '@carillon/runtime'
import {
  definedFields,
  dnsLookup,
  listed,
  parseJoinTarget,
  sameList,
  sleep,
  whyUnreadable,
} from '@carillon/runtime/unstable'
import { EventEmitter } from 'eventemitter3'

/** Options of the gossip of a speaker. */
export interface GossipMembershipOptions {
  readonly node: string
  readonly network: Network
  readonly log: Logger
  readonly metrics: Metrics
  readonly clock?: Clock
  readonly random?: () => number
  readonly bind: Endpoint
  readonly advertise?: Partial<Endpoint>
  readonly join: readonly string[]
  /** Finds further addresses to join at the start, such as the pods of other speakers. */
  readonly discover?: () => Promise<readonly string[]>
  /** A secret in MetalLB's format. It is watched, so that the key can be rotated at runtime. */
  readonly keyFile?: string
  /** The content of such a file, instead of `keyFile`. */
  readonly key?: Uint8Array
  /** Custom reader for `keyFile`. It may wait for the key, so only `start` calls it, and waits too. */
  readonly readKey?: (path: string) => Promise<Uint8Array>
  /** See `GossipOptions.insecure`. */
  readonly insecure?: boolean | undefined
  /** MetalLB's gossip configuration file, in place of a profile. */
  readonly config?: string
  readonly label?: string
  readonly profile: ProfileName
  readonly stallTimeoutMs?: number | undefined
  /**
   * The flag that sets the name of this node, for messages.
   * @default '--node'
   */
  readonly nameOption?: string
  /** The flag that sets `config`. @default '--gossip-config' */
  readonly configOption?: string
  /** The flag that sets `keyFile`. If present, a start without a key logs a warning that names this flag. */
  readonly keyOption?: string
  /**
   * Returns by how much a shortage of CPU time has delayed the start. `start` waits that much longer for the first peer,
   * which may be just as slow. A node that stops waiting probes for every address, and so adds to the overload.
   */
  readonly startDelayMs?: () => number
}

/** Poll interval for the key file, in milliseconds. During a rotation, hosts get the new key minutes apart. */
const keyPollMs = 10_000

/** How long the start waits for the first other member, in milliseconds. */
const firstPeerTimeoutMs = 1000
/** Upper bound for `startDelayMs`. */
const maxExtraWaitMs = 30_000

/**
 * Times after the start at which a node without peers joins the discovered addresses again, in milliseconds. The first attempt can
 * miss speakers that restart at the same time, and a node without peers announces every address.
 */
const joinRetriesMs = [1000, 2000, 4000, 8000, 16_000]

/** Time after startup during which a duplicate node name is fatal, in milliseconds. Later, the node only stops announcing. */
const startupMs = 60_000

/**
 * Time after which a dead member's name can be reused at another address, in milliseconds. By then the old
 * address has been probed.
 */
const reclaimMs = 1000

/** The largest message that is sent by datagram, in bytes, with room for headers and encryption. */
const maxDatagram = 1000

/** Timeout for leaving, in milliseconds. */
const leaveTimeoutMs = 800

/** Reads MetalLB's gossip configuration file. Throws `USAGE`. */
async function configurationFrom(file: string, option = '--gossip-config'): Promise<MemberlistConfig> {
  try {
    return parseMemberlistConfig(await readFile(file, 'utf8'))
  } catch (error) {
    const why = error instanceof CarillonError ? error.message : whyUnreadable(error)
    throw new CarillonError('USAGE', `${option} ${file}: ${why}`, { file }, { cause: error })
  }
}

/** Cluster membership by gossip. Only gossip members count as alive, so at first this node is the only one. */
export class GossipMembership implements Membership, ClusterChannel, AsyncDisposable {
  readonly events: EventEmitter<MembershipEvents> = new EventEmitter()
  readonly #options: GossipMembershipOptions
  readonly #clock: Clock
  readonly #keyring = new Keyring()
  #keyFile: KeyFile | undefined
  readonly #config: MemberlistConfig | undefined
  readonly #handlers: ((message: Uint8Array) => void)[] = []
  /** Metadata that was published before `start`. */
  #meta: Uint8Array | undefined
  #participating = true
  readonly #startedAt: number
  #rejectFailed: (error: CarillonError) => void = () => {}
  /** Rejects with `NAME_TAKEN` if a duplicate of this node's name is detected during startup. */
  readonly failed: Promise<never> = new Promise((_, reject) => {
    this.#rejectFailed = reject
  })
  #isSeeking = false
  #seeds: readonly string[] = []
  #sameAddress: readonly string[] = []
  #localState: (() => Uint8Array) | undefined
  #gossip: Gossip | undefined
  #joinRetries: readonly (() => void)[] = []
  /** For each dead member, how long it was unresponsive before being declared dead; 0 if it left. */
  readonly #silentMs = new Map<string, number>()

  private constructor(options: GossipMembershipOptions, config: MemberlistConfig | undefined) {
    this.#options = options
    this.#clock = options.clock ?? systemClock
    this.#startedAt = this.#clock.now()
    // Avoids an unhandled rejection if `failed` is not used.
    this.failed.catch(() => {})
    this.#config = config
  }

  /**
   * Reads the configuration and the key before any socket is opened. With `readKey`, the key is only read
   * in `start`. Throws `USAGE`, `NO_KEY`, and the errors of the key file.
   */
  static async prepare(options: GossipMembershipOptions): Promise<GossipMembership> {
    const { keyFile: path, key, readKey, keyOption, config: file, bind, network, insecure, log } = options
    const hasKey = path !== undefined || key !== undefined
    requireKey({ hasKey, keyOption: keyOption ?? 'keyFile', bindAddress: bind.address, network, insecure })
    const config = file === undefined ? undefined : await configurationFrom(file, options.configOption)
    for (const warning of config?.warnings ?? []) log.warn({ file }, warning)
    if (!hasKey && keyOption !== undefined)
      log.warn(
        { advice: `use the same key on all nodes, with ${keyOption}` },
        'gossip has no key and is not encrypted: any host that reaches its port can take over addresses',
      )

    const membership = new GossipMembership(options, config)
    const clock = membership.#clock
    if (key) await membership.#openKey({ path: 'the option key', read: async () => key, clock })
    else if (path !== undefined && !readKey) await membership.#openKey({ path })
    return membership
  }

  async #openKey(source: Pick<KeyFileOptions, 'path' | 'read' | 'clock'>): Promise<void> {
    const { log, insecure } = this.#options
    const keyring = this.#keyring
    this.#keyFile = await KeyFile.open({
      ...source,
      keyring,
      format: 'metallb',
      pollMs: keyPollMs,
      log,
      insecure,
    })
  }

  /** Opens the sockets, joins, and waits briefly for the first peer. Throws socket errors and `NAME_TAKEN`. */
  async start(): Promise<void> {
    const { keyFile: path, readKey: read, insecure } = this.#options
    if (path !== undefined && read) await this.#openKey({ path, read, clock: this.#clock })
    const { node, network, log, metrics, bind, advertise, join, label, profile, stallTimeoutMs } =
      this.#options
    const onMessage = (message: Uint8Array): void => {
      for (const handle of this.#handlers) {
        try {
          handle(message)
        } catch (error) {
          log.error({ err: error }, 'failed to handle a message from another speaker')
        }
      }
    }
    const { warnings: _, ...configured } = this.#config ?? {}
    const { watch } = profiles[this.#config ? 'lan' : profile]
    const gossip = await Gossip.create({
      name: node,
      network,
      bind,
      join,
      profile: this.#config ? 'lan' : profile,
      log,
      metrics,
      clock: this.#clock,
      ...(this.#options.random && { random: this.#options.random }),
      takePart: this.#participating,
      ...(this.#meta ? { meta: this.#meta } : {}),
      delegate: {
        userMessage: onMessage,
        mergeRemoteState: onMessage,
        localState: () => this.#localState?.() ?? new Uint8Array(0),
      },
      ...(advertise ? { advertise } : {}),
      keyring: this.#keyring,
      insecure,
      ...configured,
      settings: {
        deadNodeReclaimMs: reclaimMs,
        // LZW would cost more CPU time than all other work on a packet.
        enableCompression: false,
        // The survivor of a pair is isolated, so its ARP and NDP probes are the second opinion.
        ...(watch && { watch: { ...watch, aloneMs: 0 } }),
        ...this.#config?.settings,
      },
      ...definedFields({ label, stallTimeoutMs }),
    })
    this.#gossip = gossip
    const members = metrics.gauge('carillon_gossip_members', 'Alive gossip members, including this node')
    members.set(gossip.alive().size)
    gossip.on('membership:changed', () => {
      members.set(gossip.alive().size)
      if (this.hasPeers) this.#isSeeking = false
      this.events.emit('membership:changed')
    })
    gossip.on('member:dead', ({ name, silentMs = 0 }) => this.#silentMs.set(name, silentMs))
    gossip.on('member:leave', ({ name }) => this.#silentMs.set(name, 0))
    gossip.on('member:join', ({ name }) => this.#silentMs.delete(name))
    gossip.on('standing:changed', standing => this.events.emit('standing:changed', standing))
    gossip.events.on('meta:changed', () => this.events.emit('meta:changed'))
    gossip.events.on('refuted', () => this.events.emit('refuted'))
    gossip.on('name:taken', address => this.#nameTaken(address))
    gossip.on('name:free', () => {
      log.warn({}, `the other host named ${node} is no longer reachable: this host resumes as ${node}`)
      this.events.emit('membership:changed')
    })
    const found = (await this.#options.discover?.()) ?? []
    this.join(found)
    if (found.length > 0)
      this.#joinRetries = joinRetriesMs.map(ms =>
        this.#clock.after(ms, () => this.hasPeers || this.join(found)),
      )
    const own = ownSeeds(gossip.local)
    this.#seeds = [...join, ...found].filter(target => !own.includes(target))
    this.#isSeeking = this.#seeds.length > 0 && !this.hasPeers
    if (this.#isSeeking) await this.#waitForPeer()
    await gossip.nameSettled()
    if (gossip.namesake !== undefined) await this.failed
  }

  /** This node stops announcing immediately, because `alive` now excludes it. */
  #nameTaken(address: string): void {
    this.events.emit('membership:changed')
    const { node, log, nameOption = '--node' } = this.#options
    const message = `duplicate node name: ${node} is already in use at ${address}; set a unique name with ${nameOption}`
    if (this.#clock.now() - this.#startedAt < startupMs)
      this.#rejectFailed(new CarillonError('NAME_TAKEN', message, { node, address }))
    else log.error({ address }, `${message}; until then this node announces nothing`)
  }

  /** Joins, in the background, the addresses that are not alive members yet. */
  join(addresses: readonly string[]): void {
    const members = (this.#gossip?.members() ?? []).filter(({ liveness }) => liveness === 'alive')
    const known = new Set(members.map(({ address }) => address.replace(/:\d+$/, '').replace(/^\[|\]$/g, '')))
    const unknown = addresses.filter(address => !known.has(address))
    // The join rejects once this node has left, or if the network thread exits. Discovery repeats it.
    this.#gossip?.join(...unknown).catch(() => {})
  }

  async #waitForPeer(): Promise<void> {
    const extraMs = Math.min(maxExtraWaitMs, this.#options.startDelayMs?.() ?? 0)
    const wait = sleep(this.#clock, firstPeerTimeoutMs + extraMs)
    const check = (): void => {
      if (this.hasPeers || this.namesake !== undefined) wait.wake()
    }
    this.events.on('membership:changed', check)
    check()
    await wait
    this.events.off('membership:changed', check)
  }

  async seeds(): Promise<readonly string[]> {
    const lookups = this.#seeds.map(async seed => {
      const { at, named } = parseJoinTarget(seed, this.#options.bind.port)
      const addresses = named ? await dnsLookup(at.address).catch(() => []) : [at.address]
      return addresses.map(address => formatEndpoint({ ...at, address }))
    })
    return (await Promise.all(lookups)).flat()
  }

  members(): readonly Member[] {
    const members = this.#gossip?.members() ?? []
    return members.map(({ name, address, liveness, meta }) => ({ name, address, liveness, meta }))
  }

  alive(): ReadonlySet<string> {
    const alive = this.#gossip?.alive() ?? new Set([this.#options.node])
    return this.namesake === undefined
      ? alive
      : new Set([...alive].filter(name => name !== this.#options.node))
  }

  /**
   * `address:port` of another host that holds this node's name. While it does, this node announces nothing.
   * Changes emit `membership:changed`.
   */
  get namesake(): string | undefined {
    return this.#gossip?.namesake
  }

  standing(): MembershipState {
    return this.#gossip?.standing() ?? 'confirmed'
  }

  get isSeeking(): boolean {
    return this.#isSeeking || (this.#sameAddress.length > 0 && !this.hasPeers)
  }

  get sameAddress(): readonly string[] {
    return this.#sameAddress
  }

  /** Sets the other nodes whose speaker Pods have the same IP as this speaker. */
  setSameAddress(nodes: readonly string[]): void {
    if (sameList(nodes, this.#sameAddress)) return
    this.#sameAddress = nodes
    if (nodes.length > 0) {
      const what = `${listed(nodes, 4)} registered with the address of this node: their speakers cannot reach each other`
      this.#options.log.warn({ nodes: nodes.slice(0, 4) }, what)
    }
    this.events.emit('membership:changed')
  }

  get takeoverMs(): number | undefined {
    return this.#gossip?.takeoverMs
  }

  silentMs(name: string): number | undefined {
    return this.#silentMs.get(name)
  }

  publish(meta: Uint8Array): void {
    if (this.#gossip) this.#gossip.publish(meta)
    else this.#meta = Uint8Array.from(meta)
  }

  takePart(yes: boolean): void {
    this.#participating = yes
    this.#gossip?.takePart(yes)
  }

  async send(member: string, message: Uint8Array): Promise<boolean> {
    return (await this.#gossip?.send(member, message)) ?? false
  }

  receive(handle: (message: Uint8Array) => void): void {
    this.#handlers.push(handle)
  }

  /** Join targets that have not responded, as `address:port` or `name:port`. */
  unanswered(): readonly string[] {
    return this.#gossip?.unanswered() ?? []
  }

  /** Undefined before the start, when the key may not have been read yet. */
  get isEncrypted(): boolean | undefined {
    return this.#gossip && this.#keyring.primary !== undefined
  }

  get keyWarning(): string | undefined {
    return this.#keyFile?.warning
  }

  refusalOf(address: string): string | undefined {
    return this.#gossip?.stats().refused[address]
  }

  /** The health score of memberlist, 0 when healthy; undefined before the start. */
  get healthScore(): number | undefined {
    return this.#gossip?.stats().healthScore
  }

  /** Sends to one member: a datagram if the message fits, else TCP. */
  async sendTo(node: string, message: Uint8Array): Promise<void> {
    await this.#gossip?.tell(node, message, { reliable: message.length > maxDatagram })
  }

  broadcast(message: Uint8Array): void {
    this.#gossip?.broadcast(message)
  }

  onMessage(handle: (message: Uint8Array) => void): void {
    this.receive(handle)
  }

  provideState(provide: () => Uint8Array): void {
    if (this.#localState) throw new Error('the push/pull state already has a provider')
    this.#localState = provide
  }

  /** Whether another member is alive. */
  get hasPeers(): boolean {
    return (this.#gossip?.alive().size ?? 0) > 1
  }

  /** Broadcasts that this node is leaving, so that peers take over immediately. Resolves once it is sent. */
  async leave(): Promise<void> {
    for (const cancel of this.#joinRetries) cancel()
    await this.#gossip?.leave(leaveTimeoutMs)
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const cancel of this.#joinRetries) cancel()
    await Promise.allSettled([this.#keyFile?.[Symbol.asyncDispose](), this.#gossip?.[Symbol.asyncDispose]()])
    this.events.removeAllListeners()
  }
}

/** The ways in which a seed names this node itself. Only a node on another loopback address can have a peer at 127.0.0.1 and its own port. */
function ownSeeds({ address, port }: Endpoint): readonly string[] {
  const addresses = address.startsWith('127.') ? [address] : [address, '127.0.0.1']
  return addresses.flatMap(each => [each, formatEndpoint({ address: each, port })])
}
