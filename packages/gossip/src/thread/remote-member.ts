import type { Endpoint, Logger, MembershipState } from '@carillon/runtime'
import { noMetrics, silentLogger, systemClock } from '@carillon/runtime'
import {
  type Channel,
  minLogLevel,
  moduleFile,
  sleep,
  type ThreadConnector,
  threadConnector,
  threadModule,
  within,
  writeTelemetry,
} from '@carillon/runtime/unstable'
import type { GossipEvents } from '../gossip-events.ts'
import type { GossipMember, GossipStats, OpenMember } from '../gossip-member.ts'
import type { AdaptedOptions } from '../gossip-options.ts'
import type { GuardedEmitter } from '../guarded-emitter.ts'
import { type Keyring, memberKeysOf, onKeysChanged, snapshotOf } from '../keys/keyring.ts'
import type { MemberInfo } from '../swim/member-info.ts'
import type { TellOptions } from '../user-messages.ts'
import { MemberCache } from './member-cache.ts'
import type {
  ChangeBatch,
  MainThreadProcedures,
  SerializedEvent,
  SerializedKeys,
  SerializedOptions,
  WorkerProcedures,
} from './protocol.ts'
import { serve } from './serve.ts'

/** Interval of attempts to restart the worker, in milliseconds. */
const restartMs = 1000
/** How long a restarted worker may take to rejoin before its member table is published, in milliseconds. */
const rejoinMs = 1000

const noStats: GossipStats = {
  packetsSent: 0,
  packetsReceived: 0,
  bytesSent: 0,
  bytesReceived: 0,
  streams: 0,
  dropped: {},
  refused: {},
  healthScore: 0,
  queuedBroadcasts: 0,
  waiting: 0,
}

const workerModule = { url: threadModule('serve', import.meta.url), serve }

let isWarned = false

/** Warns once that the worker's module is missing. Silent when running from TypeScript sources, which a worker cannot load. */
function warnWithoutThread(log: Logger | undefined): void {
  if (isWarned || moduleFile(import.meta.url).endsWith('.ts')) return
  isWarned = true
  log?.warn(
    {},
    'the network worker is missing from the bundle, so peers declare this node dead while its main thread is busy. Keep carillon out of the bundle (esbuild: --external:carillon) and install it alongside the program',
  )
}

/** Proxy for a member that runs in the network worker. Caches the member's state and restarts the worker if it exits. */
export class RemoteMember implements GossipMember {
  readonly #options: AdaptedOptions
  readonly #log: Logger
  readonly #openChannel: ThreadConnector
  readonly #members = new MemberCache()
  #channel: Channel<WorkerProcedures>
  #emitter: GuardedEmitter<GossipEvents> | undefined
  #standing: MembershipState = 'confirmed'
  #stats = noStats
  #unanswered: readonly string[] = []
  #meta: Uint8Array | undefined
  #participates: boolean
  #unsubscribeKeyring = (): void => {}
  #restarting = false
  #closed = false
  local: Endpoint = { address: '', port: 0 }
  nameConflictWinner: string | undefined

  private constructor(options: AdaptedOptions, openChannel: ThreadConnector) {
    this.#openChannel = openChannel
    this.#options = options
    this.#log = (options.log ?? silentLogger).child({ component: 'gossip' })
    this.#meta = options.meta
    this.#participates = options.takePart ?? true
    this.#channel = this.#connect()
    const { keyring } = options
    if (keyring)
      this.#unsubscribeKeyring = onKeysChanged(keyring, () =>
        this.#channel.tell('useKeys', serializeKeys(keyring)),
      )
  }

  /** Starts the member. Resolves to undefined if it has to run in the calling thread. Rejects when a socket cannot be opened. */
  static async open(options: AdaptedOptions): Promise<OpenMember | undefined> {
    const openChannel =
      options.thread !== false && threadConnector(options, workerModule, () => warnWithoutThread(options.log))
    if (!openChannel) return undefined
    const member = new RemoteMember(options, openChannel)
    try {
      member.local = (await member.#channel.ask('open', member.#serializedOptions())).local
    } catch (error) {
      await member[Symbol.asyncDispose]()
      throw error
    }
    return emitter => {
      member.#emitter = emitter
      return member
    }
  }

  #connect(): Channel<WorkerProcedures> {
    const { delegate = {}, metrics = noMetrics, log = silentLogger, resolve } = this.#options
    const procedures: MainThreadProcedures = {
      changed: changes => this.#changed(changes),
      measured: (stats, unanswered) => {
        this.#stats = stats
        this.#unanswered = unanswered
      },
      ping: () => {},
      secondaryKeyUsed: key => {
        const { keyring } = this.#options
        if (keyring) memberKeysOf(keyring).onSecondaryKey?.(key)
      },
      report: telemetry => writeTelemetry(telemetry, log, metrics),
      localState: join => delegate.localState?.(join) ?? new Uint8Array(0),
      resolve: async host => (await resolve?.(host)) ?? [],
    }
    return this.#openChannel<WorkerProcedures>(procedures, {
      closed: error => void this.#restart(error),
      failed: error => this.#log.error({ err: error }, 'a call to the gossip worker failed'),
    })
  }

  #serializedOptions(): SerializedOptions {
    const { network, keyring, delegate, clock, random, log, metrics, resolve, ...rest } = this.#options
    return {
      ...rest,
      takePart: this.#participates,
      ...(this.#meta && { meta: this.#meta }),
      module: network.threadModule ?? '',
      keys: keyring ? serializeKeys(keyring) : { keys: [], fallbacks: [] },
      logLevel: minLogLevel(log ?? silentLogger),
      callbacks: { localState: delegate?.localState !== undefined, resolve: resolve !== undefined },
    }
  }

  /** Restarts the worker after it has exited. The known members stay listed until the new worker has rejoined. */
  async #restart(reason: Error): Promise<void> {
    if (this.#closed || this.#restarting || !this.#emitter) return
    this.#restarting = true
    this.#log.error({ err: reason }, 'the gossip worker exited; restarting it')
    const others = this.members().filter(({ name }) => name !== this.#options.name)
    const { bind, clock = systemClock } = this.#options
    // Reuse an ephemeral port, so that peers recognise this node.
    const samePort = bind?.port === 0 ? { bind: { ...bind, port: this.local.port } } : {}
    while (!this.#closed) {
      this.#channel = this.#connect()
      this.#members.markAllStale()
      try {
        await this.#channel.ask('open', { ...this.#serializedOptions(), ...samePort })
        const joined = this.#channel.ask(
          'join',
          others.map(({ address }) => address),
        )
        await within(clock, rejoinMs, joined)
        break
      } catch (error) {
        this.#channel.close()
        this.#log.error({ err: error }, 'cannot start the gossip worker')
        await sleep(clock, restartMs)
      }
    }
    this.#restarting = false
    this.#members.removeStale()
    this.#emitter.emit('membership:changed')
    this.#emitter.emit('meta:changed')
  }

  #changed({ standing, local, nameConflictWinner, events, ...changes }: ChangeBatch): void {
    this.#members.apply(changes)
    this.#standing = standing
    this.local = local
    this.nameConflictWinner = nameConflictWinner
    for (const event of events) this.#emit(event)
  }

  #emit([name, ...values]: SerializedEvent): void {
    const { delegate = {} } = this.#options
    try {
      if (name === 'state') delegate.mergeRemoteState?.(values[0] as Uint8Array, values[1] as boolean)
      if (name === 'user:message') delegate.userMessage?.(values[0] as Uint8Array)
    } catch (error) {
      this.#log.error({ err: error }, 'a gossip event listener threw an error')
    }
    if (name !== 'state' && !this.#restarting)
      this.#emitter?.emit(name as keyof GossipEvents, ...(values as [never, never]))
  }

  members(): readonly MemberInfo[] {
    return this.#members.all()
  }

  alive(): ReadonlySet<string> {
    return this.#members.alive()
  }

  standing(): MembershipState {
    return this.#standing
  }

  stats(): GossipStats {
    return this.#stats
  }

  unanswered(): readonly string[] {
    return this.#unanswered
  }

  joinListResolved(): Promise<void> {
    return this.#channel.ask('joinListResolved')
  }

  nameSettled(): Promise<void> {
    return this.#channel.ask('nameSettled')
  }

  join(...targets: readonly string[]): Promise<number> {
    return this.#channel.ask('join', targets)
  }

  publish(meta: Uint8Array): void {
    const copy = Uint8Array.from(meta)
    this.#meta = copy
    this.#channel.tell('publish', copy)
  }

  takePart(yes: boolean): void {
    this.#participates = yes
    this.#channel.tell('takePart', yes)
  }

  broadcast(payload: Uint8Array): void {
    this.#channel.tell('broadcast', payload.slice())
  }

  tell(member: string, payload: Uint8Array, options: TellOptions): Promise<boolean> {
    return this.#channel.ask('tell', member, payload.slice(), options).catch(error => {
      // This member has closed while the message was on its way.
      if (error.code === 'THREAD_ENDED') return false
      throw error
    })
  }

  async leave(timeoutMs: number): Promise<void> {
    await this.#channel.ask('leave', timeoutMs)
  }

  async [Symbol.asyncDispose](): Promise<void> {
    if (this.#closed) return
    this.#closed = true
    this.#unsubscribeKeyring()
    await this.#channel.ask('close').catch(() => {})
    this.#channel.close()
  }
}

function serializeKeys(keyring: Keyring): SerializedKeys {
  const { keys, fallbacks } = snapshotOf(keyring)
  return { keys, fallbacks: fallbacks.map(({ key, expires }) => ({ index: keys.indexOf(key), expires })) }
}
