import { EventEmitter } from 'eventemitter3'

/** The nodes whose main thread has been blocked for their stall timeout. The network thread must not serve their VIPs. */
export class Stalls extends EventEmitter<{ changed: () => void }> {
  /** By the watchdog that detected the stall. */
  readonly #nodes = new Map<object, string>()

  has(node: string): boolean {
    return this.#nodes.size > 0 && [...this.#nodes.values()].includes(node)
  }

  begin(watchdog: object, node: string): void {
    this.#nodes.set(watchdog, node)
    this.emit('changed')
  }

  end(watchdog: object): void {
    if (this.#nodes.delete(watchdog)) this.emit('changed')
  }
}
