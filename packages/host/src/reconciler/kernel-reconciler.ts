import {
  type Clock,
  type Counter,
  type Logger,
  type Metrics,
  noMetrics,
  silentLogger,
} from '@carillon/runtime'
import { Debounce, msUntilAligned } from '@carillon/runtime/unstable'
import type { KernelChange } from '@carillon/sockets'
import { toHostError } from '../host-error.ts'
import type { RefusalOptions } from '../refusals/kernel-refusal.ts'
import type { ManagedResource } from './managed-resource.ts'

/** Options of `KernelReconciler`. */
export interface KernelReconcilerOptions extends RefusalOptions {
  readonly clock: Clock
  readonly log?: Logger
  readonly metrics?: Metrics
  /** Subscribes to kernel changes, as `watchKernelChanges` does. Throws if this process lacks the privileges. */
  readonly watch: (changed: (change: KernelChange) => void, overflowed?: () => void) => AsyncDisposable
  /** Resolves a PID to a process name. Undefined if the process has exited or is not visible. */
  readonly nameOf?: (pid: number) => string | undefined
}

/** A record of kernel state that another program removed and the reconciler restored. */
export interface Drift {
  /** The name of the `ManagedResource`. */
  readonly what: string
  /** The program that removed it, if the kernel reports that. */
  readonly by?: string
  /** Number of restorations. */
  readonly times: number
  /** Clock time of the last restoration, in milliseconds. */
  readonly at: number
}

/** Debounce delay between a kernel event and the reconciliation. */
const debounceMs = 20
/** Minimum interval between resyncs for dropped events. A routing daemon can overflow the socket for seconds. */
const overflowIntervalMs = 500
/** Default resync interval, because the kernel does not report every change. */
const checkMs = 10_000
/** This many removals indicate a configuration problem rather than a one-off restart. */
export const oftenRemoved = 3

/** Advice, by program, on how to stop it from removing foreign kernel state. */
const adviceByProgram: Readonly<Record<string, string>> = {
  'systemd-networkd':
    'set ManageForeignRoutingPolicyRules=no and ManageForeignRoutes=no under [Network] in /etc/systemd/networkd.conf',
}

interface Entry {
  readonly resource: ManagedResource
  cancel?: () => void
  cancelResync?: () => void
  by?: string | undefined
  reconciling?: Promise<void>
  /** Why the last reconciliation failed. */
  failure?: string | undefined
}

/**
 * Restores kernel state that other programs remove. Reconciles each `ManagedResource` after a kernel event
 * that affects it, after the kernel has dropped events, and periodically. Counts each drift, and names the
 * responsible program.
 *
 * Reconciliations of one resource never overlap. The kernel subscription opens with the first resource and
 * closes with the last, so a reconciler without resources needs no cleanup.
 */
export class KernelReconciler implements AsyncDisposable {
  readonly #options: KernelReconcilerOptions
  readonly #log: Logger
  readonly #counter: Counter
  readonly #entries = new Set<Entry>()
  readonly #drifts = new Map<string, Drift>()
  readonly #overflowResync: Debounce
  #overflowResyncAt = Number.NEGATIVE_INFINITY
  #watch: AsyncDisposable | undefined

  constructor(options: KernelReconcilerOptions) {
    this.#options = options
    this.#log = options.log ?? silentLogger
    this.#counter = (options.metrics ?? noMetrics).counter(
      'carillon_host_restored_total',
      'Kernel objects that were restored after another program removed them',
      ['what'],
    )
    this.#overflowResync = new Debounce(options.clock, () => {
      this.#overflowResyncAt = options.clock.now()
      // Schedule all resources before any runs, so that `after` orders them.
      for (const entry of this.#entries) this.#schedule(entry)
    })
  }

  /** Manages a resource that already exists in the kernel, until the result is disposed of. */
  add(resource: ManagedResource): Disposable {
    const entry: Entry = { resource }
    if (this.#entries.size === 0) this.#start()
    this.#entries.add(entry)
    this.#scheduleResync(entry)
    return {
      [Symbol.dispose]: () => {
        entry.cancel?.()
        entry.cancelResync?.()
        this.#entries.delete(entry)
        this.#setFailure(entry, undefined)
        if (this.#entries.size === 0) void this[Symbol.asyncDispose]()
      },
    }
  }

  /** The drift since the start, by resource and program. */
  losses(): readonly Drift[] {
    return [...this.#drifts.values()]
  }

  #start(): void {
    try {
      this.#watch = this.#options.watch(
        change => this.#changed(change),
        () => this.#overflowed(),
      )
    } catch (error) {
      this.#log.debug({ err: error }, 'cannot watch kernel changes; falling back to polling')
    }
  }

  #scheduleResync(entry: Entry): void {
    const { clock } = this.#options
    entry.cancelResync = clock.after(msUntilAligned(entry.resource.checkMs ?? checkMs, clock.now()), () => {
      this.#scheduleResync(entry)
      this.#reconcile(entry)
    })
  }

  #changed(change: KernelChange): void {
    for (const entry of this.#entries) {
      if (!entry.resource.isHit(change)) continue
      // Resolve the name at the first event, before a short-lived process exits.
      entry.by ??= change.by?.name ?? (change.by && this.#options.nameOf?.(change.by.pid))
      this.#schedule(entry)
    }
  }

  #overflowed(): void {
    const dueMs = this.#overflowResyncAt + overflowIntervalMs - this.#options.clock.now()
    this.#overflowResync.within(Math.max(0, dueMs))
  }

  #schedule(entry: Entry): void {
    entry.cancel ??= this.#options.clock.after(debounceMs, () => this.#reconcile(entry))
  }

  #reconcile(entry: Entry): void {
    entry.cancel?.()
    delete entry.cancel
    const { resource, by } = entry
    entry.by = undefined
    entry.reconciling = (entry.reconciling ?? Promise.resolve()).then(async () => {
      if (!this.#entries.has(entry)) return
      await this.#reconcileDependency(resource.after)
      try {
        const restored = await resource.look()
        if (restored > 0) this.#recordDrift(entry, by, restored)
        this.#setFailure(entry, undefined)
      } catch (error) {
        const { message } = toHostError(error)
        if (message === entry.failure) return
        this.#log.error(
          { err: error, what: resource.name },
          'cannot restore kernel state that another program removed',
        )
        this.#setFailure(entry, message)
      }
    })
  }

  #setFailure(entry: Entry, failure: string | undefined): void {
    if (failure === entry.failure) return
    entry.failure = failure
    this.#options.reportRefusals?.(
      [...this.#entries].flatMap(({ resource, failure: cause }) =>
        cause === undefined ? [] : { feature: resource.name, cause },
      ),
    )
  }

  /** Runs any pending reconciliation of the resources with this ID or name, and waits for it. */
  async #reconcileDependency(key: string | undefined): Promise<void> {
    for (const entry of this.#entries) {
      if (key === undefined || (entry.resource.id !== key && entry.resource.name !== key)) continue
      if (entry.cancel) this.#reconcile(entry)
      await entry.reconciling
    }
  }

  #recordDrift(entry: Entry, by: string | undefined, count: number): void {
    const at = this.#options.clock.now()
    const what = entry.resource.name
    const key = `${what}\n${by}`
    const times = (this.#drifts.get(key)?.times ?? 0) + 1
    this.#drifts.set(key, { what, ...(by !== undefined && { by }), times, at })
    this.#counter.inc({ what }, count)
    const program = by ?? 'another program'
    if (times < oftenRemoved) this.#log.info({ what, by }, `restored ${what}, which ${program} had removed`)
    else if (times === oftenRemoved)
      this.#log.warn(
        { what, by, times },
        `${program} keeps removing ${what}${by !== undefined && adviceByProgram[by] ? `: ${adviceByProgram[by]}` : ''}`,
      )
  }

  /** Stops reconciling, like `await using`. */
  close(): Promise<void> {
    return this[Symbol.asyncDispose]()
  }

  /** Stops reconciling. The kernel state stays in place for its owners to remove. */
  async [Symbol.asyncDispose](): Promise<void> {
    this.#overflowResync.cancel()
    for (const entry of this.#entries) {
      entry.cancel?.()
      entry.cancelResync?.()
    }
    const watch = this.#watch
    this.#watch = undefined
    await watch?.[Symbol.asyncDispose]()
  }
}
