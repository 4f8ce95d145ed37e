import type { Clock, Network } from '@carillon/runtime'
import { Devices } from './devices.ts'
import { Drops } from './drops.ts'
import { EchoFunction } from './echo/echo-function.ts'
import { EngineSession, type EngineSessionContext } from './engine-session.ts'
import { keyText } from './options.ts'
import { controlPorts, FULL_TTL } from './ports.ts'
import { type ReceiveAddress, Receivers } from './receivers.ts'
import type { Command, DropReason, Report, Runner } from './report.ts'
import { type ControlPacket, decodeControl } from './wire/control.ts'

/** Options of an engine. */
export interface EngineOptions {
  readonly network: Network
  /** `arrived` is called for each received packet. */
  readonly clock: Clock & { arrived?(): void }
  readonly random: () => number
  readonly report: (report: Report) => void
  /** Resolves when the main thread has responded. Absent in that thread, whose stalls silence the sessions anyway. */
  readonly pingMainThread?: () => Promise<void>
}

/** Runs sessions in the calling thread and demultiplexes received packets to them. */
export class Engine implements Runner {
  readonly #options: EngineOptions
  readonly #context: EngineSessionContext
  readonly #drops: Drops
  readonly #sessions = new Map<number, EngineSession>()
  readonly #byDiscriminator = new Map<number, EngineSession>()
  readonly #byPeer = new Map<string, readonly EngineSession[]>()

  constructor(options: EngineOptions) {
    const { clock, network, random, report, pingMainThread } = options
    this.#options = options
    this.#drops = new Drops(clock, counts => report({ type: 'dropped', counts }))
    const receivers = new Receivers(network, (receiveAddress, from, bytes, ttl) =>
      this.#receive(receiveAddress, from, bytes, ttl),
    )
    const devices = new Devices(network)
    const dropped = (): void => this.#drops.count('echo')
    const echo = new EchoFunction({ network, clock, random, devices, dropped })
    this.#context = { network, clock, random, receivers, devices, echo, report, pingMainThread }
  }

  execute(command: Command): void {
    if (command.do === 'open') this.#open(command)
    else if (command.do === 'change') this.#sessions.get(command.id)?.change(command.settings)
    else this.#sessions.get(command.id)?.close()
  }

  #open({ id, key, settings, resume }: Command & { readonly do: 'open' }): void {
    // A session with the same peer that is still closing ends at once.
    for (const session of this.#sessions.values()) if (keyText(session.key) === keyText(key)) session.end()
    const discriminator = resume?.session.discriminator ?? this.#discriminator()
    const options = { id, key, settings, discriminator, resume }
    const session = new EngineSession(this.#context, options, closed => this.#remove(closed))
    this.#sessions.set(id, session)
    this.#byDiscriminator.set(discriminator, session)
    this.#byPeer.set(key.peer, [...(this.#byPeer.get(key.peer) ?? []), session])
    session.open()
  }

  #discriminator(): number {
    for (;;) {
      const drawn = 1 + Math.floor(this.#options.random() * 0xffff_ffff)
      if (!this.#byDiscriminator.has(drawn)) return drawn
    }
  }

  #remove(session: EngineSession): void {
    const { discriminator, id, key } = session
    this.#sessions.delete(id)
    this.#byDiscriminator.delete(discriminator)
    const others = this.#byPeer.get(key.peer)?.filter(other => other !== session) ?? []
    if (others.length > 0) this.#byPeer.set(key.peer, others)
    else this.#byPeer.delete(key.peer)
    this.#options.report({ type: 'closed', id })
  }

  #receive(receiveAddress: ReceiveAddress, from: string, bytes: Uint8Array, ttl: number | undefined): void {
    this.#options.clock.arrived?.()
    const packet = decodeControl(bytes)
    const session = typeof packet === 'string' ? packet : this.#sessionOf(packet, receiveAddress, from, ttl)
    if (packet === 'authentication')
      for (const candidate of this.#sessionsWith(from)) candidate.reportAuthentication()
    if (typeof session === 'string') this.#drops.count(session)
    else if (typeof packet !== 'string') session.receive(packet)
  }

  #sessionsWith(from: string): readonly EngineSession[] {
    const [address = from] = from.split('%')
    return this.#byPeer.get(address) ?? []
  }

  /** The session of a packet, or why it is dropped (RFC 5880 section 6.8.6). */
  #sessionOf(
    { state, yourDiscriminator }: ControlPacket,
    receiveAddress: ReceiveAddress,
    from: string,
    ttl = 0,
  ): EngineSession | DropReason {
    const multihop = receiveAddress.port === controlPorts.multihop
    if (!multihop && ttl !== FULL_TTL) return 'ttl'
    const known = yourDiscriminator !== 0
    const addressed = known ? this.#byDiscriminator.get(yourDiscriminator) : undefined
    const session = addressed ?? this.#sessionByAddress(from, multihop, receiveAddress)
    // FRR keeps using the discriminator of a session that we have closed. Accept its Down packets, or a
    // passive session would never start.
    if (known && !addressed && !(state === 'down' && session?.waiting)) return 'unknownSession'
    if (session?.key.multihop !== multihop) {
      for (const other of this.#sessionsWith(from))
        if (other.key.multihop !== multihop) other.reportHopMismatch()
      return known ? 'unknownSession' : 'unknownPeer'
    }
    if (!multihop || ttl >= session.settings.minimumTtl) return session
    session.reportLowTtl(ttl)
    return 'ttl'
  }

  /**
   * Matches a packet without a known Your Discriminator by its source address and receiving socket (RFC 5881
   * section 3, RFC 5883 section 4).
   */
  #sessionByAddress(
    from: string,
    multihop: boolean,
    receiveAddress: ReceiveAddress,
  ): EngineSession | undefined {
    const found = this.#sessionsWith(from).filter(
      ({ key }) =>
        key.multihop === multihop &&
        (key.local ?? receiveAddress.address) === receiveAddress.address &&
        (key.device ?? receiveAddress.device) === receiveAddress.device,
    )
    return found.find(({ key }) => key.local !== undefined) ?? found[0]
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const session of [...this.#sessions.values()]) session.end()
    this.#drops.flush()
    await this.#context.echo[Symbol.asyncDispose]()
    await this.#context.devices[Symbol.asyncDispose]()
  }
}
