/** The VIPs that other hosts have announced since this node began to shut down. */
export class Takeovers {
  readonly #taken = new Set<string>()
  #awaited = new Set<string>()
  #onComplete = (): void => {}

  record(address: string): void {
    this.#taken.add(address)
    this.#awaited.delete(address)
    if (this.#awaited.size === 0) this.#onComplete()
  }

  /** Resolves once all these VIPs are taken. Call it once. */
  until(addresses: readonly string[]): Promise<void> {
    this.#awaited = new Set(addresses.filter(address => !this.#taken.has(address)))
    return new Promise(resolve => {
      this.#onComplete = resolve
      if (this.#awaited.size === 0) resolve()
    })
  }
}
