/** The addresses that a DHCP client and its peers have used or declined. They decide which address it requests. */
export class AddressHistory {
  /** The address that this host or a peer used last. */
  wanted: string | undefined
  /** A peer has claimed the wanted address since the last request for it went unanswered. */
  isClaimed = false
  /** The addresses that a foreign device uses. */
  readonly declined: Set<string> = new Set()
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
