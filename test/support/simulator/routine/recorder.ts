import type { VipSpeaker } from '@carillon/library'
import { Client, type WireClaim } from '../site/client.ts'
import type { Router } from '../site/router.ts'
import type { Site } from '../site/site.ts'
import type { Controller } from './controller.ts'
import type { Observation } from './history.ts'
import { NextHopRecorder } from './next-hop-recorder.ts'
import { dmz } from './scenario.ts'

/** A machine emits no event when `lo` changes, so the recorder polls it. */
const pollMs = 20

/** Records the speakers' events, each frame that a client receives, and the router's next hops. */
export class Recorder {
  readonly observations: ReadonlyMap<string, Observation[]>
  readonly client: Client
  readonly #site: Site<Controller>
  readonly #now: () => number
  /** By address: the last result for the host in the client's neighbour entry. */
  readonly #delivery = new Map<string, { readonly node: string; readonly accepts: boolean }>()
  #nextHops: NextHopRecorder | undefined

  constructor(site: Site<Controller>, vips: readonly string[], now: () => number) {
    this.#site = site
    this.#now = now
    this.observations = new Map(vips.map(address => [address, []]))

    const machine = site.addMachine('client')
    machine.connect(dmz.link, 'dmz', `${dmz.prefix}.0.100/16`)
    this.client = new Client(machine, site.clock, mac => this.#nodeOf(mac))
    for (const address of vips) this.client.watch(address, address.startsWith(dmz.prefix) ? 'dmz' : 'lan')
    this.client.onClaim = claim => this.#recordFrame(claim)
    this.#poll()
  }

  follow(speaker: VipSpeaker): void {
    const node = speaker.name
    speaker.on('acquired', ({ address, key, again }) => {
      this.#record(address, { at: this.#now(), node, key, kind: again ? 'acquiredAgain' : 'acquired' })
    })
    speaker.on('released', ({ address, key }) => {
      this.#record(address, { at: this.#now(), node, key, kind: 'released' })
    })
  }

  followRouter(router: Router): void {
    this.#nextHops = new NextHopRecorder(router, this.#site, (address, node, kind) =>
      this.#record(address, { at: this.#now(), node, kind }),
    )
  }

  #nodeOf(mac: Uint8Array): string {
    for (const { name, machine } of this.#site.nodes.values())
      if (machine.host.interfaces().some(link => Buffer.compare(link.mac, mac) === 0)) return name
    throw new Error('a frame has the MAC address of no node')
  }

  #recordFrame({ address, host, isAnnouncement }: WireClaim): void {
    this.#record(address, { at: this.#now(), node: host, kind: isAnnouncement ? 'announces' : 'replies' })
    this.#recordDelivery(address, host)
  }

  #poll(): void {
    for (const [address, node] of this.client.cache) this.#recordDelivery(address, node)
    this.#nextHops?.poll()
    this.#site.clock.after(pollMs, () => this.#poll())
  }

  #recordDelivery(address: string, node: string): void {
    const accepts = this.#site.nodes.get(node)?.machine.accepts(address) === true
    const last = this.#delivery.get(address)
    if (last?.node === node && last.accepts === accepts) return

    this.#delivery.set(address, { node, accepts })
    this.#record(address, { at: this.#now(), node, kind: accepts ? 'accepts' : 'drops' })
  }

  #record(address: string, observation: Observation): void {
    this.observations.get(address)?.push(observation)
  }
}
