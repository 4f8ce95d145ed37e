import type { Service, Snapshot } from '@carillon/model'
import { hasNodePortCheck, serviceKey } from '@carillon/model/unstable'
import type { Clock } from '@carillon/runtime'
import { msUntilAligned } from '@carillon/runtime/unstable'
import { messageOf } from './probe-result.ts'

const intervalMs = 1000
const timeoutMs = 1000

interface NodePortWatchOptions {
  readonly node: string
  readonly clock: Clock
  readonly snapshot: () => Snapshot
  readonly changed: () => void
}

/**
 * Probes this node's NodePorts for the Services that opt in. A connection succeeds while kube-proxy works and
 * a Pod listens. A Service cannot name any other target, because Service authors are not trusted. Idle until
 * a Service opts in.
 */
export class NodePortWatch implements Disposable {
  readonly #options: NodePortWatchOptions
  /** Failures of the last round, by Service. `#failures` holds those seen in two consecutive rounds. */
  #lastRound: ReadonlyMap<string, string> = new Map()
  #failures: ReadonlyMap<string, string> = new Map()
  #cancel: (() => void) | undefined
  #isClosed = false

  constructor(options: NodePortWatchOptions) {
    this.#options = options
  }

  async start(): Promise<void> {}

  /** The reason why a Service's NodePort fails. Undefined if it is healthy or not checked. */
  failureOf(service: Service): string | undefined {
    if (!this.#cancel && hasNodePortCheck(service)) this.#schedulePoll()
    return this.#failures.size === 0 ? undefined : this.#failures.get(serviceKey(service))
  }

  async #poll(): Promise<void> {
    const { node, snapshot, changed } = this.#options
    const { services, nodes } = snapshot()
    const optedIn = services.filter(hasNodePortCheck)
    const own = nodes.find(({ metadata }) => metadata.name === node)?.status.addresses
    const address = own?.find(({ type }) => type === 'InternalIP')?.address
    const seen = new Map<string, string>()
    if (optedIn.length > 0 && address !== undefined) {
      const { tcpProbe } = await import('./probe.ts')
      const ports = optedIn.flatMap(service =>
        service.spec.ports.map(({ protocol, nodePort }) => ({
          key: serviceKey(service),
          protocol,
          nodePort,
        })),
      )
      await Promise.all(
        ports.map(async ({ key, protocol, nodePort }) => {
          if (protocol !== 'TCP' || nodePort === undefined) return
          const failure = messageOf(await tcpProbe(address, nodePort)(timeoutMs))
          if (failure !== undefined) seen.set(key, `node ${failure}`)
        }),
      )
    }
    const before = this.#failures
    this.#failures = new Map([...seen].filter(([key]) => this.#lastRound.has(key)))
    this.#lastRound = seen
    if ([...before.keys()].join() !== [...this.#failures.keys()].join()) changed()
    this.#cancel = undefined
    if (optedIn.length > 0) this.#schedulePoll()
  }

  #schedulePoll(): void {
    if (this.#isClosed) return
    const { clock } = this.#options
    this.#cancel = clock.after(msUntilAligned(intervalMs, clock.now()), () => void this.#poll())
  }

  [Symbol.dispose](): void {
    this.#isClosed = true
    this.#cancel?.()
  }
}
