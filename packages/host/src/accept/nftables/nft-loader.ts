import type { CarillonError, Clock, Logger } from '@carillon/runtime'
import { type RunNft, runNft } from '../../nft/run-nft.ts'
import type { KernelReconciler } from '../../reconciler/kernel-reconciler.ts'
import { resourceIds } from '../../reconciler/managed-resource.ts'
import {
  countersIn,
  inTableOf,
  noRules,
  presenceCheck,
  type Rules,
  removalOf,
  tableNameOf,
} from './nft-table.ts'

export interface NftLoaderOptions {
  readonly clock: Clock
  readonly log: Logger
  readonly run?: RunNft
  /** Restores the rules if another program removes them. Absent: nothing is restored. */
  readonly keeper?: Pick<KernelReconciler, 'add'>
  /** Determines the table name, which differs between the speakers on a host. */
  readonly gossipPort: number
  /** Called after each load, successful or not. `isNew`: rules were written to the kernel. */
  readonly changed: (isNew: boolean) => void
  /** Called periodically with the packet count of each named counter. */
  readonly counted?: (packets: ReadonlyMap<string, number>) => void
}

const retryMs = 5000

/** Keeps Carillon's nftables table in sync with the latest rules, and retries failed loads. */
export class NftLoader implements AsyncDisposable {
  readonly #options: NftLoaderOptions
  readonly #run: RunNft
  #wanted: Rules = noRules
  /** The rules in the kernel. Undefined if unknown: a crashed process may have left some. */
  #loaded: Rules | undefined
  #loading: Promise<void> | undefined
  #error: CarillonError | undefined
  /** The last logged error, to avoid repeating it on a host without nftables. */
  #logged: string | undefined
  #cancelRetry: (() => void) | undefined
  #registration: Disposable | undefined
  #closed = false

  constructor(options: NftLoaderOptions) {
    this.#options = options
    const { run = runNft, gossipPort } = options
    this.#run = input => run(inTableOf(gossipPort, input))
  }

  /** Removes the table of a crashed process. Rejects if this process cannot change nftables. */
  async start(): Promise<void> {
    await this.#run(noRules.text)
    this.#loaded = noRules
  }

  /** Rejects if this process cannot use nftables. Changes nothing. */
  async checkAccess(): Promise<void> {
    await this.#run('list tables\n')
  }

  /** `pending`, `loaded`, or the error that keeps the latest rules from loading. */
  get state(): 'pending' | 'loaded' | CarillonError {
    return this.#error ?? (this.#loaded?.text === this.#wanted.text ? 'loaded' : 'pending')
  }

  /** Resolves once the rules are active or have failed to load. Never rejects. */
  replace(rules: Rules): Promise<void> {
    this.#wanted = rules
    this.#loading ??= this.#loadAll().finally(() => {
      this.#loading = undefined
      if (this.state === 'pending') return this.replace(this.#wanted)
    })
    return this.#loading
  }

  /** Loads rules until the kernel has the latest ones, which may change during a load. */
  async #loadAll(): Promise<void> {
    let isNew = false
    while (this.#loaded?.text !== this.#wanted.text) {
      const rules = this.#wanted
      const before = this.#loaded
      const obsoleteSets = [...(before?.persistentSets ?? [])].filter(
        ([name]) => !rules.persistentSets.has(name),
      )
      try {
        await this.#run(
          `${before ? '' : noRules.text}${rules.text}${rules === noRules ? '' : removalOf(obsoleteSets)}`,
        )
        this.#loaded = rules
        isNew = true
      } catch (error) {
        // Without nftables there is nothing to remove either.
        if (!before && rules === noRules) {
          this.#loaded = rules
          continue
        }
        this.#error = error as CarillonError
        if (this.#error.message !== this.#logged)
          this.#options.log.error(
            { err: error },
            'cannot update the nftables rules; keeping the previous rules and retrying',
          )
        this.#logged = this.#error.message
        this.#cancelRetry?.()
        this.#cancelRetry = this.#options.clock.after(retryMs, () => void this.replace(this.#wanted))
        break
      }
    }
    if (this.#loaded?.text === this.#wanted.text) {
      this.#error = undefined
      this.#logged = undefined
    }
    this.#updateRegistration()
    this.#options.changed(isNew)
  }

  #updateRegistration(): void {
    const hasRules = !this.#closed && this.#loaded !== undefined && this.#loaded !== noRules
    if (!hasRules) {
      this.#registration?.[Symbol.dispose]()
      this.#registration = undefined
      return
    }
    const own = tableNameOf(this.#options.gossipPort)
    this.#registration ??= this.#options.keeper?.add({
      name: 'the rules for accepted packets',
      // Without the DSR rules, these rules would send packets of open connections to another endpoint, which
      // resets them.
      after: resourceIds.directReturnRules,
      isHit: ({ kind, of }) => kind === 'table' && of === own,
      look: () => this.#reconcile(),
    })
  }

  /** Reloads the rules if they were removed, for example by a firewall restart. Returns 1 if it restored them. */
  async #reconcile(): Promise<number> {
    await this.#loading
    try {
      const printed = await this.#run(presenceCheck)
      this.#options.counted?.(countersIn(printed))
      return 0
    } catch {
      if (this.#closed) return 0
      this.#loaded = { text: '', persistentSets: this.#loaded?.persistentSets ?? new Map() }
      await this.replace(this.#wanted)
      return this.#error ? 0 : 1
    }
  }

  /** Leaves the table to the next process. */
  async stop(): Promise<void> {
    this.#closed = true
    this.#registration?.[Symbol.dispose]()
    await this.#loading
    this.#cancelRetry?.()
  }

  /** Removes the table. */
  async [Symbol.asyncDispose](): Promise<void> {
    await this.stop()
    if (this.#loaded === noRules) return
    await this.#run(noRules.text).catch(error => {
      if (this.#loaded) this.#options.log.error({ err: error }, 'cannot remove the nftables rules')
    })
  }
}
