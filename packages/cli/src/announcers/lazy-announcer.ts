import type {
  Advertisement,
  AnnouncementStatus,
  Announcer,
  AnnouncerCapability,
  AnnouncerContext,
  AnnouncerEvents,
  AnnouncerFactory,
  AnnouncerSettings,
  ClosableAnnouncer,
  SessionStatus,
  Shutdown,
  StandbyAddress,
} from '@carillon/model'
import { roleOf } from '@carillon/model/unstable'
import { backOffMs, retryBackOff } from '@carillon/runtime/unstable'
import { EventEmitter } from 'eventemitter3'

/** Options of an announcer that is loaded on demand. */
export interface LazyOptions extends Pick<Announcer, 'name' | 'speakers' | 'advertises' | 'families'> {
  /**
   * Whether the announcer implements `ability`. An announcer without it, such as one for DNS, makes no
   * address reachable, so no node is elected for it.
   */
  readonly reportsAbility: boolean
  /** Whether the announcer is needed. Once loaded it stays. */
  needed(settings: AnnouncerSettings): boolean
  load(): Promise<AnnouncerFactory>
}

const fullAbility: AnnouncerCapability = {}

/** Makes the compiler reject a new `Announcer` method until it is delegated or omitted here. */
type Delegated = Required<Omit<ClosableAnnouncer, 'resolve' | 'ability'>> & Pick<Announcer, 'ability'>

class LazyAnnouncer implements Delegated {
  readonly name: string
  readonly speakers: Announcer['speakers']
  readonly advertises: 'layer2' | 'bgp'
  readonly families: Announcer['families']
  readonly ability?: () => AnnouncerCapability
  readonly events: EventEmitter<AnnouncerEvents> = new EventEmitter()
  readonly #options: LazyOptions
  readonly #context: AnnouncerContext
  #settings: AnnouncerSettings | undefined
  #desired: readonly Advertisement[] = []
  #successions: readonly StandbyAddress[] = []
  #probesFirst = false
  #announcer: Announcer | undefined
  #loading: Promise<void> | undefined
  /** The ability to report until the announcer is loaded. */
  #ability = fullAbility
  /** The ability reported last. */
  #reported = fullAbility
  #failures = 0
  #cancel: (() => void) | undefined
  #closed = false

  constructor(options: LazyOptions, context: AnnouncerContext) {
    const { name, families } = options
    const { speakers, advertises } = roleOf(options)
    this.name = name
    this.speakers = speakers
    this.advertises = advertises
    this.families = families
    if (options.reportsAbility) this.ability = () => this.#currentAbility()
    this.#options = options
    this.#context = context
  }

  get settings(): AnnouncerSettings | undefined {
    return this.#settings
  }

  async start(): Promise<void> {}

  configure(settings: AnnouncerSettings): void {
    if (this.#closed) return
    this.#settings = settings
    if (this.#announcer) this.#announcer.configure?.(settings)
    else if (this.#options.needed(settings)) this.#loading ??= this.#load()
  }

  announce(desired: readonly Advertisement[]): void {
    if (this.#closed) return
    this.#desired = [...desired]
    this.#announcer?.announce(desired)
  }

  standBy(successions: readonly StandbyAddress[]): void {
    if (this.#closed) return
    this.#successions = successions
    this.#announcer?.standBy?.(successions)
  }

  askFirst(isNeeded: boolean): void {
    this.#probesFirst = isNeeded
    this.#announcer?.askFirst?.(isNeeded)
  }

  prepareShutdown(shutdown?: Shutdown): void {
    this.#announcer?.prepareShutdown?.(shutdown)
  }

  status(): readonly AnnouncementStatus[] {
    if (this.#announcer) return this.#announcer.status()
    return this.#desired.map(({ address }) => ({ address, state: 'pending', via: [] }))
  }

  sessions(): readonly SessionStatus[] {
    return this.#announcer?.sessions?.() ?? []
  }

  async probeSessions(): Promise<boolean> {
    return this.#announcer?.probeSessions?.() ?? false
  }

  #currentAbility(): AnnouncerCapability {
    return this.#announcer?.ability?.() ?? this.#ability
  }

  async prepare(): Promise<void> {
    await this.#announcer?.prepare?.()
  }

  reannounce(): void {
    this.#announcer?.reannounce?.()
  }

  probeForConflicts(addresses: readonly string[]): void {
    this.#announcer?.probeForConflicts?.(addresses)
  }

  recheckConflicts(addresses: readonly string[]): void {
    this.#announcer?.recheckConflicts?.(addresses)
  }

  /** Loads and starts the announcer, with backoff after failures. */
  async #load(): Promise<void> {
    let announcer: Announcer | undefined
    try {
      announcer = (await this.#options.load())(this.#context)
      this.#forward(announcer)
      await announcer.start()
    } catch (error) {
      this.#context.log.error({ err: error, announcer: this.name }, 'the announcer failed to start; retrying')
      await announcer?.[Symbol.asyncDispose]()
      this.#loading = undefined
      if (this.#closed) return
      const why = error instanceof Error ? error.message : String(error)
      this.#ability = { unable: `the announcer ${this.name} cannot start: ${why}` }
      this.#reportAbility()
      this.#cancel = this.#context.clock.after(backOffMs(retryBackOff, ++this.#failures), () => {
        this.#loading ??= this.#load()
      })
      return
    }
    if (this.#closed) return announcer[Symbol.asyncDispose]()
    this.#ability = fullAbility
    this.#announcer = announcer
    if (this.#settings) announcer.configure?.(this.#settings)
    announcer.askFirst?.(this.#probesFirst)
    announcer.announce(this.#desired)
    announcer.standBy?.(this.#successions)
    this.#reportAbility()
  }

  #reportAbility(): void {
    const before = this.#reported
    this.#reported = this.#currentAbility()
    if (before.unable !== this.#reported.unable || before.interfaces !== this.#reported.interfaces)
      this.#emit('ability:changed')
  }

  #forward({ events }: Announcer): void {
    events.on('ability:changed', () => this.#reportAbility())
    events.on('announcement:changed', status => this.#emit('announcement:changed', status))
    events.on('address:conflict', conflict => this.#emit('address:conflict', conflict))
    events.on('address:acquired', address => this.#emit('address:acquired', address))
    events.on('peer:up', peer => this.#emit('peer:up', peer))
    events.on('peer:changed', peer => this.#emit('peer:changed', peer))
    events.on('peer:down', (peer, reason) => this.#emit('peer:down', peer, reason))
  }

  readonly #emit: EventEmitter<AnnouncerEvents>['emit'] = (event, ...args) =>
    !this.#closed && this.events.emit(event, ...args)

  close(): Promise<void> {
    return this[Symbol.asyncDispose]()
  }

  async [Symbol.asyncDispose](): Promise<void> {
    const first = !this.#closed
    this.#closed = true
    this.#cancel?.()
    await this.#loading
    if (first) await this.#announcer?.[Symbol.asyncDispose]()
  }
}

/** The settings of the last plan, also while the announcer is not loaded. Undefined for an announcer that is not lazy. */
export function settingsOf(announcer: Announcer): AnnouncerSettings | undefined {
  return announcer instanceof LazyAnnouncer ? announcer.settings : undefined
}

/** Wraps an announcer so that its code is loaded only when it is needed. */
export function lazy(options: LazyOptions): AnnouncerFactory<ClosableAnnouncer> {
  return context => new LazyAnnouncer(options, context)
}
