import type { LeaseClientOptions } from './lease-client-options.ts'
import type { LeasedAddress } from './leased-address.ts'
import type { DhcpMessage } from './wire/message.ts'

/** Longest renewal interval, so that a server that has lost its database relearns long leases. */
export const longestMs = 43_200_000

/** A lease, with its deadlines in milliseconds of the clock. */
export interface Held {
  readonly leased: LeasedAddress
  readonly rebindAt: number
  readonly endsAt: number
}

/** A lease that a server has just acknowledged. */
export interface Granted {
  readonly held: Held
  readonly renewAt: number
}

/** An address, and the server that offers or acknowledges it. */
export type Offer = Required<Pick<DhcpMessage, 'address' | 'server'>>

/**
 * The lease in an ACK. Undefined if the ACK has no lease time.
 *
 * @param sentAt the time of the request, from which all deadlines count
 */
export function grantedBy(
  ack: DhcpMessage,
  { address, server }: Offer,
  sentAt: number,
  { clock, random }: Pick<LeaseClientOptions, 'clock' | 'random'>,
): Granted | undefined {
  const { prefixLength = 32, router, leaseTime } = ack
  if (leaseTime === undefined) return undefined
  const { renewalTime = leaseTime / 2, rebindingTime = (leaseTime * 7) / 8 } = ack
  const endsAt = sentAt + 1000 * leaseTime
  const until = new Date(clock.date().getTime() + endsAt - clock.now())
  const leased = { address, prefixLength, ...(router !== undefined && { router }), until, server }
  const held = { leased, rebindAt: sentAt + 1000 * rebindingTime, endsAt }
  // Without jitter, peers would renew at the same time.
  const renewMs = 1000 * (renewalTime + (random() * Math.max(0, rebindingTime - renewalTime)) / 4)
  return { held, renewAt: sentAt + Math.min(renewMs, longestMs) }
}

/** The lease that a client holds, and whether its server responds. Logs each change. */
export class LeaseState {
  readonly #options: LeaseClientOptions
  #held: Held | undefined
  #isFailing = false
  /** The leased address, if the interface has never been in its subnet. That is no sign of a new router. */
  #offLink: string | undefined

  constructor(options: LeaseClientOptions) {
    this.#options = options
  }

  get held(): Held | undefined {
    return this.#held
  }

  get address(): string | undefined {
    return this.#held?.leased.address
  }

  get isFailing(): boolean {
    return this.#isFailing
  }

  /** Whether the interface has left the subnet of a leased address. */
  hasLeftSubnetOf(address: string): boolean {
    return address !== this.#offLink && !this.#options.isOnLink(address)
  }

  bind(held: Held): void {
    const { log, isOnLink } = this.#options
    const { address, until, server } = held.leased
    const before = this.address
    if (isOnLink(address)) this.#offLink = undefined
    else if (before !== address) this.#offLink = address
    this.#held = held
    if (before !== address)
      log.info({ address, before, until, dhcpServer: server }, 'a DHCP server has leased an address')
    else if (this.#isFailing) log.info({ address, until, dhcpServer: server }, 'the lease is renewed again')
    this.#isFailing = false
  }

  /** Holds the lease from before a restart, although no server has confirmed it. */
  resume(leased: LeasedAddress): void {
    const { clock, log, isOverdue } = this.#options
    const { address, until } = leased
    const leftMs = until.getTime() - clock.date().getTime()
    const rebindMs = isOverdue ? 0 : (leftMs * 7) / 8
    this.#held = { leased, rebindAt: clock.now() + rebindMs, endsAt: clock.now() + leftMs }
    log.info({ address, until }, 'no DHCP server replies; using the stored lease')
  }

  /** Ends the lease at this time, unless it ends earlier. */
  shorten(at: number): void {
    if (!this.#held) return
    const endsAt = Math.min(this.#held.endsAt, at)
    this.#held = { ...this.#held, endsAt, rebindAt: endsAt }
  }

  expire(): void {
    const { address } = this
    this.#options.log.warn(
      { address },
      'the DHCP lease has expired; withdrawing the address and requesting it again',
    )
    this.#held = undefined
    this.#isFailing = true
  }

  /** Reports once that no server responds. */
  fail(): void {
    if (this.#isFailing) return
    this.#isFailing = true
    const { log, failing } = this.#options
    const { address, until } = this.#held?.leased ?? {}
    if (address === undefined) log.warn({}, 'no DHCP server offers an address; retrying')
    else
      log.warn(
        { address, until },
        'no DHCP server renews the lease; the address is withdrawn when it expires',
      )
    failing()
  }
}
