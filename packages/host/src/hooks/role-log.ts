import type { Logger } from '@carillon/runtime'

/** What the hooks of this host have done for a VIP. */
export interface Role {
  readonly address: string
  readonly service: string
  /** This host has held the VIP, and its release hooks have not succeeded since. */
  readonly needsRelease: boolean
  /** When a move hook last ran, in milliseconds of wall-clock time. */
  readonly claimedAt?: number
}

/** Keeps roles across a crash and a reboot. */
export interface RoleStore {
  /** The roles that the previous process has left. */
  readonly earlier: readonly Role[]
  write(roles: readonly Role[]): Promise<void>
}

/** The current roles. Changes are written one after the other, and those made during a write are combined. */
export class RoleLog {
  readonly #store: RoleStore | undefined
  readonly #log: Logger
  readonly #roles: Map<string, Role>
  #saved: Promise<void> = Promise.resolve()
  #isQueued = false
  #hasFailed = false

  constructor(store: RoleStore | undefined, log: Logger) {
    this.#store = store
    this.#log = log
    this.#roles = new Map(store?.earlier.map(role => [role.address, role]))
  }

  all(): readonly Role[] {
    return [...this.#roles.values()]
  }

  /** Resolves once all changes so far are stored. Never rejects. */
  get saved(): Promise<void> {
    return this.#saved
  }

  set(address: string, change: Partial<Role>): void {
    const before = this.#roles.get(address)
    const role = { address, service: '', needsRelease: false, ...before, ...change }
    if (JSON.stringify(role) === JSON.stringify(before)) return
    this.#roles.set(address, role)
    this.#save()
  }

  /** Another VIP now stands for the sync group of `from`. */
  rename(from: string, to: string): void {
    const role = this.#roles.get(from)
    if (!role) return
    const needsRelease = role.needsRelease || this.#roles.get(to)?.needsRelease === true
    this.set(to, { ...role, address: to, needsRelease })
    this.delete(from)
  }

  delete(address: string): void {
    this.#roles.delete(address)
    this.#save()
  }

  #save(): void {
    if (this.#isQueued || !this.#store) return
    this.#isQueued = true
    this.#saved = this.#saved.then(() => this.#write())
  }

  async #write(): Promise<void> {
    this.#isQueued = false
    try {
      await this.#store?.write(this.all())
      this.#hasFailed = false
    } catch (error) {
      if (!this.#hasFailed)
        this.#log.warn({ err: error }, 'cannot store the roles; no release hook will run after a crash')
      this.#hasFailed = true
    }
  }
}
