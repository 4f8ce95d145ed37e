import type { Clock } from '@carillon/core'
import type { AddressEntry, HealthCheck, VipSpeaker } from '@carillon/library'
import type { Instance } from '../site/node.ts'
import { type Entry, nodeNames, type Options } from './scenario.ts'
import { listOf, type World } from './world.ts'

/** The program on a node: it passes lists, labels and health checks to its speaker. */
export class Controller implements Instance {
  readonly speaker: VipSpeaker
  readonly ready: Promise<void>
  readonly #options: Options
  readonly #clock: Clock
  readonly #passes: (check: string) => boolean
  readonly #checks = new Map<string, HealthCheck>()
  #listRevision = 0
  #labelRevision = 0
  #isClosed = false

  constructor(speaker: VipSpeaker, options: Options, clock: Clock, passes: (check: string) => boolean) {
    this.speaker = speaker
    this.ready = speaker.ready
    this.#options = options
    this.#clock = clock
    this.#passes = passes
  }

  /** Ignores a list that a newer list has overtaken. */
  setList(world: World, revision: number): void {
    if (this.#isClosed || revision <= this.#listRevision) return
    this.#listRevision = revision
    if (this.#options.newClosures) this.#checks.clear()

    const list = listOf(world).map(entry => this.#toAddressEntry(entry))
    const [invalid] = this.speaker.setAddresses(list, this.#options.revisions ? { revision } : {})
    if (invalid) throw new TypeError(`the entry ${invalid.key} is invalid: ${invalid.message}`)
  }

  /** Ignores labels that newer labels have overtaken. */
  setLabels({ zones }: World, revision: number): void {
    if (this.#isClosed || revision <= this.#labelRevision) return
    this.#labelRevision = revision
    this.speaker.setNodes(nodeNames.map(name => ({ name, labels: { zone: zones[name] ?? '' } })))
  }

  #toAddressEntry({ addresses, zone, check, ...fields }: Entry): AddressEntry {
    const options = {
      ...fields,
      nodeSelector: zone === undefined ? undefined : { zone },
      healthCheck: check === undefined ? undefined : this.#healthCheck(check),
    }
    if (addresses.length > 1) return { ...options, addresses }
    return { ...options, address: addresses[0] as string }
  }

  #healthCheck(name: string): HealthCheck {
    const known = this.#checks.get(name)
    if (known) return known

    const { checkMs = 0 } = this.#options
    const durationMs = /[13579]$/.test(name) ? checkMs / 2 : checkMs
    const check = (): boolean | Promise<boolean> => {
      const passes = this.#passes(name)
      if (durationMs === 0) return passes
      return new Promise(resolve => this.#clock.after(durationMs, () => resolve(passes)))
    }
    this.#checks.set(name, check)
    return check
  }

  holds(address: string): boolean {
    return this.speaker.held.some(held => held.address === address)
  }

  close(): Promise<void> {
    this.#isClosed = true
    return this.speaker.close()
  }
}
