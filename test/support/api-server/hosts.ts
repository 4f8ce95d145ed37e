import type { HostLiveness } from '@carillon/kubernetes'
import { EventEmitter } from 'eventemitter3'

/** A `HostLiveness` that the test controls. */
export class FakeHostLiveness implements HostLiveness {
  readonly events: HostLiveness['events'] = new EventEmitter()
  #dead: ReadonlySet<string> = new Set()
  #silent: ReadonlySet<string> = new Set()
  #speaking: ReadonlySet<string> = new Set()

  /** @param silent hosts that do not respond but are not yet declared dead */
  set(dead: readonly string[], silent: readonly string[] = []): void {
    this.#dead = new Set(dead)
    this.#silent = new Set([...dead, ...silent])
    this.events.emit('hosts:changed')
  }

  dead(): ReadonlySet<string> {
    return this.#dead
  }

  silent(): ReadonlySet<string> {
    return this.#silent
  }

  /** Reports that the speakers on these nodes have responded. */
  speak(...nodes: readonly string[]): void {
    this.#speaking = new Set(nodes)
    this.events.emit('hosts:changed')
  }

  speaking(): ReadonlySet<string> {
    return this.#speaking
  }
}
