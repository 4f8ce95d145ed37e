import { Debounce, drive, type Machine, StallWatchdog } from '@carillon/runtime/unstable'
import type { EchoFunction } from './echo/echo-function.ts'
import { SessionEcho } from './echo/session-echo.ts'
import type { BfdSettings, SessionKey } from './options.ts'
import { type BfdEvent, type BfdOutput, bfdProtocol, initialState, resumedState } from './protocol.ts'
import type { BfdCounters, PlainError, Report, Snapshot } from './report.ts'
import { SessionSockets, type SocketsContext } from './session-sockets.ts'
import { parametersOf, type SessionState } from './session-state.ts'
import { type ControlPacket, encodeControl } from './wire/control.ts'

/** Debounce delays for reporting changes of negotiated values and of counters. */
const UPDATE_MS = 50
const COUNTERS_MS = 1000

/** After this long without a packet, check whether the peer uses the other port (single-hop or multihop). */
const SILENCE_MS = 3000

/** Problems that the next valid packet clears. */
const causedByPeer: ReadonlySet<string> = new Set(['BFD_TTL_TOO_LOW', 'BFD_OTHER_HOPS', 'BFD_AUTHENTICATION'])

/** Dependencies of an `EngineSession`. */
export interface EngineSessionContext extends SocketsContext {
  readonly echo: EchoFunction
  readonly report: (report: Report) => void
  /** See `EngineOptions`. */
  readonly pingMainThread: (() => Promise<void>) | undefined
}

/** Parameters of a new session. */
export interface EngineSessionOptions {
  readonly id: number
  readonly key: SessionKey
  readonly settings: BfdSettings
  readonly discriminator: number
  /** State to resume, from a worker thread that exited. */
  readonly resume?: Pick<Snapshot, 'session' | 'since' | 'counters'> | undefined
}

/** The engine's side of a session: connects the protocol state machine to its sockets and echo function, and sends reports. */
export class EngineSession {
  readonly id: number
  readonly key: SessionKey
  readonly discriminator: number
  readonly #context: EngineSessionContext
  readonly #closed: (session: EngineSession) => void
  readonly #machine: Machine<SessionState, BfdEvent>
  readonly #sockets: SessionSockets
  readonly #echo: SessionEcho
  readonly #updates: Debounce
  readonly #counters: { -readonly [Counter in keyof BfdCounters]: number }
  #settings: BfdSettings
  #since: number
  #problem: PlainError | undefined
  #cancelSilence: () => void = () => {}
  #watchdog: StallWatchdog | undefined
  #isStalled = false
  #started = false
  #ended = false

  /** `closed` is called once, when the session has released everything. */
  constructor(
    context: EngineSessionContext,
    options: EngineSessionOptions,
    closed: (session: EngineSession) => void,
  ) {
    const { discriminator, id, key, resume, settings } = options
    this.id = id
    this.key = key
    this.discriminator = discriminator
    this.#context = context
    this.#closed = closed
    this.#settings = settings
    this.#since = resume?.since ?? context.clock.date().getTime()
    this.#counters = { controlIn: 0, controlOut: 0, echoIn: 0, echoOut: 0, ...resume?.counters }
    this.#updates = new Debounce(context.clock, () => this.#reportUpdate())
    this.#sockets = new SessionSockets(context, key, {
      opened: () => this.#opened(),
      failed: problem => this.#failed(problem),
    })
    this.#echo = new SessionEcho(context.echo, this, {
      changed: () => this.#echoChanged(),
      returned: () => this.#echoReturned(),
    })
    const initial = initialState(parametersOf(settings, this.#echo.ability), discriminator)
    this.#machine = drive<SessionState, BfdEvent, BfdOutput>({
      initial: resume ? resumedState(resume.session) : initial,
      step: bfdProtocol(context.random),
      clock: context.clock,
      output: output => this.#perform(output),
    })
  }

  get settings(): BfdSettings {
    return this.#settings
  }

  /** Whether no packet has been received from the peer, either at all or since the Detection Time expired. */
  get waiting(): boolean {
    const { remote, state } = this.#machine.state
    return state === 'down' && remote === undefined
  }

  /** Opens the sockets. The protocol starts when they are open. */
  open(): void {
    void this.#sockets.open()
  }

  /** Handles a packet of this session that passed all checks. */
  receive(packet: ControlPacket): void {
    // Without the peer's packets, the session cannot come up again during a stall.
    if (!this.#started || this.#isStalled) return
    this.#counters.controlIn++
    if (this.#problem && causedByPeer.has(this.#problem.code)) this.#problem = undefined
    this.#handle({ type: 'packet', packet })
    this.#updates.within(COUNTERS_MS)
  }

  /** Reports a packet whose TTL is too low. */
  reportLowTtl(ttl: number): void {
    if (this.#machine.state.state === 'up' || this.#problem) return
    const { peer } = this.key
    const { minimumTtl } = this.#settings
    this.#problem = {
      code: 'BFD_TTL_TOO_LOW',
      message: `packets of ${peer} arrive with TTL ${ttl}, and the minimumTtl of its BFD profile is ${minimumTtl}`,
      details: { peer, ttl, minimumTtl },
    }
    this.#updates.within(UPDATE_MS)
  }

  /** Reports a single-hop packet for a multihop session, or the reverse. */
  reportHopMismatch(): void {
    const { peer, multihop } = this.key
    const message = multihop
      ? `${peer} uses single-hop BFD (UDP port 3784), but this node uses multihop (4784): remove ebgpMultiHop, or configure multihop BFD on the router`
      : `${peer} uses multihop BFD (UDP port 4784), but this node uses single-hop (3784): configure single-hop BFD on the router for a directly connected neighbour`
    this.#reportDiscarded({ code: 'BFD_OTHER_HOPS', message, details: { peer, multihop } })
  }

  /** Reports an authenticated packet from the peer, which is not supported. */
  reportAuthentication(): void {
    const { peer } = this.key
    const message = `${peer} sends BFD packets with authentication, which this node does not support: disable BFD authentication for this neighbour on the router`
    this.#reportDiscarded({ code: 'BFD_AUTHENTICATION', message, details: { peer } })
  }

  /** Records why the peer's packets are discarded, unless the session receives valid packets too. */
  #reportDiscarded(problem: PlainError): void {
    if (!this.waiting || this.#problem) return
    this.#problem = problem
    this.#updates.within(UPDATE_MS)
  }

  change(settings: BfdSettings): void {
    this.#settings = settings
    if (!this.#started) return
    this.#configure()
    this.#echo.setEnabled(settings.echoMode)
    this.#watchMainThread()
  }

  #watchMainThread(): void {
    const { clock, pingMainThread: ping } = this.#context
    const timeoutMs = this.#settings.stallTimeoutMs
    this.#watchdog?.stop()
    this.#isStalled = false
    if (!ping || timeoutMs === undefined) return

    const stalled = (): void => {
      this.#isStalled = true
      this.#handle({ type: 'stall' })
    }
    const resumed = (): void => {
      this.#isStalled = false
    }
    this.#watchdog = new StallWatchdog({ clock, timeoutMs, ping, stalled, resumed })
    this.#watchdog.start()
  }

  /** Sends AdminDown, then ends the session. */
  close(): void {
    if (this.#started) this.#handle({ type: 'close' })
    else this.end()
  }

  /** Ends the session without a packet. */
  end(): void {
    if (this.#ended) return
    this.#ended = true
    this.#machine.stop()
    this.#updates.cancel()
    this.#cancelSilence()
    this.#watchdog?.stop()
    this.#echo.close()
    this.#sockets.close()
    this.#closed(this)
  }

  #opened(): void {
    this.#problem = undefined
    if (this.#started) {
      this.#updates.now()
      return
    }
    this.#started = true
    this.#configure()
    this.#echo.setEnabled(this.#settings.echoMode)
    this.#machine.handle({ type: 'start' })
    this.#watchMainThread()
    this.#cancelSilence = this.#context.clock.after(SILENCE_MS, () => {
      if (this.waiting) void this.#sockets.tryOtherPort()
    })
    this.#context.report({ type: 'started', id: this.id, snapshot: this.#snapshot() })
  }

  #failed(problem: PlainError): void {
    const known = this.#problem?.message === problem.message
    this.#problem = problem
    if (!known) this.#updates.now()
  }

  #echoChanged(): void {
    this.#configure()
    this.#updates.within(UPDATE_MS)
  }

  #echoReturned(): void {
    this.#counters.echoIn++
    this.#handle({ type: 'echo' })
    this.#updates.within(COUNTERS_MS)
  }

  #configure(): void {
    this.#handle({ type: 'configure', parameters: parametersOf(this.#settings, this.#echo.ability) })
  }

  #handle(event: BfdEvent): void {
    const before = this.#machine.state
    this.#machine.handle(event)
    const after = this.#machine.state
    const fields = ['remote', 'advertisedTimers', 'timersInUse', 'poll', 'echo', 'transmitMs'] as const
    if (!this.#ended && fields.some(field => before[field] !== after[field])) this.#updates.within(UPDATE_MS)
  }

  #perform(output: BfdOutput): void {
    switch (output.type) {
      case 'send':
        this.#sockets.send(encodeControl(output.packet))
        this.#counters.controlOut++
        this.#updates.within(COUNTERS_MS)
        break
      case 'echo':
        if (this.#echo.send()) this.#counters.echoOut++
        break
      case 'changed': {
        const { cause, from } = output
        this.#since = this.#context.clock.date().getTime()
        this.#updates.cancel()
        this.#context.report({ type: 'changed', id: this.id, from, cause, snapshot: this.#snapshot() })
        break
      }
      case 'closed':
        this.end()
    }
  }

  #reportUpdate(): void {
    this.#context.report({ type: 'updated', id: this.id, snapshot: this.#snapshot() })
  }

  #snapshot(): Snapshot {
    return {
      session: this.#machine.state,
      since: this.#since,
      counters: { ...this.#counters },
      echoRoundTripMs: this.#echo.roundTripMs,
      echoProblem: this.#echo.problem,
      problem: this.#problem,
    }
  }
}
