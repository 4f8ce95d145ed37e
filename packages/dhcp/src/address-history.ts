/** The addresses that a DHCP client and its peers have used or declined. They decide which address it requests. */
export class AddressHistory {
  /** The address that this host or a peer used last. */
  wanted: string | undefined
  /** A peer has claimed the wanted address since the last request for it went unanswered. */
  isClaimed = false
  /** The addresses that a foreign device uses. */
  readonly declined: Set<string> = new Set()
  /** An address whose renewal its server has refused for good. This host neither insists on it, nor follows a peer to it. */
  revoked: string | undefined
  /** The leased address, from a NAK for it until the next ACK. */
  refused: string | undefined
  /** The address that this host used last. */
  #previous: string | undefined

  /** @param last the address from before a restart */
  constructor(last: string | undefined) {
    this.wanted = last
    this.#previous = last
  }

  wasUsedHere(address: string): boolean {
    return address === this.#previous
  }

  /** A server has acknowledged an address. If that address replaces a refused one, the refusal is final. */
  onAcknowledged(address: string): void {
    if (address !== this.refused) this.revoked = this.refused ?? this.revoked
    if (address === this.revoked) this.revoked = undefined
    this.refused = undefined
  }

  /** After the replacement of a revoked address has expired, peers may have leased any address. */
  onExpired(address: string | undefined): void {
    if (address !== this.revoked) this.revoked = undefined
  }

  onBound(address: string): void {
    this.wanted = address
    this.#previous = address
    this.declined.delete(address)
    this.isClaimed = false
  }

  /** A peer requests an address, or claims that it has a lease for that address. */
  onPeerRequest(address: string, isLeaseClaim: boolean): void {
    this.isClaimed = isLeaseClaim || (this.isClaimed && address === this.wanted)
    this.wanted = address
    this.declined.delete(address)
  }

  /** @param held the address of the lease that this host still holds */
  onDeclined(address: string, held: string | undefined): void {
    this.declined.add(address)
    if (this.#previous === address) this.#previous = undefined
    if (this.wanted === address) this.wanted = held
  }
}
