import { CarillonError } from '@carillon/runtime'
import type { LocalRoutes } from '@carillon/runtime/unstable'
import { type ErrorContext, errorOf } from './failure.ts'
import { native } from './native.ts'
import { addressRequest } from './netlink/address-request.ts'
import { changeInBatches } from './netlink/batch.ts'
import { type Dump, dump } from './netlink/dump.ts'
import { linkRequest, removeLink } from './netlink/link-request.ts'
import {
  addIdleLink,
  type LocalRouteOwner,
  localRouteRequest,
  localRoutesRequest,
  readLinkMac,
  readLocalRoute,
} from './netlink/local-route.ts'

const context: ErrorContext = { operation: 'local routes (rtnetlink)', needs: 'CAP_NET_ADMIN' }

/** What distinguishes the two interfaces of a speaker. A name has at most 15 characters. */
const plainKind = { usualName: 'carillon-vips', prefix: 'carillon-', mac: 0x72, network: 76, metric: 747_200 }
const routedKind = {
  usualName: 'carillon-routed',
  prefix: 'carillon-r',
  mac: 0x73,
  network: 78,
  metric: 847_200,
}

const send = (step: string, request: Uint8Array, each?: Dump['each']): Promise<void> =>
  dump(native(), { protocol: 0, request, context, step, each, isStrict: true })

/**
 * The anchor is the only address of an interface that carries no traffic. Linux removes all IPv4 routes of an interface with its last
 * address. A route's `src` would not do: Linux follows that only in the main table, and `bind` consults only the local table.
 */
export class KernelLocalRoutes implements LocalRoutes {
  readonly #name: string
  /** Marks the interface as Carillon's. */
  readonly #mac: Uint8Array
  readonly #anchor: Uint8Array
  readonly #metric: number
  #link = 0

  /** See `Loopback.routes`. `mark` is from 0 to 65535. */
  constructor(mark: number, isRouted = false) {
    const { usualName, prefix, mac, network, metric } = isRouted ? routedKind : plainKind
    this.#name = mark === 0 ? usualName : `${prefix}${mark}`
    this.#mac = Uint8Array.of(0x02, 0xca, 0x74, mac, mark >> 8, mark & 0xff)
    this.#anchor = Uint8Array.of(127, network, mark >> 8, mark & 0xff)
    this.#metric = metric + mark
  }

  get #owner(): LocalRouteOwner {
    return { link: this.#link, metric: this.#metric }
  }

  /** Whether the interface exists, and Carillon has created it. */
  async #findLink(): Promise<boolean> {
    const index = native().interfaceIndex(this.#name)
    if (index <= 0) return false
    if (index === this.#link) return true
    let mac: Uint8Array | undefined
    await send(`read ${this.#name}`, linkRequest(index), message => {
      mac ??= readLinkMac(message)
    })
    const isOwn = String(mac) === String(this.#mac)
    if (isOwn) this.#link = index
    return isOwn
  }

  async anchor(lifetimeSeconds: number | undefined): Promise<boolean> {
    const exists = await this.#findLink()
    if (!exists) {
      await send(`create ${this.#name}`, addIdleLink(this.#name, this.#mac))
      this.#link = native().interfaceIndex(this.#name)
    }
    const change = {
      add: true,
      address: this.#anchor,
      link: this.#link,
      ...(lifetimeSeconds !== undefined && { lifetimeSeconds }),
    }
    const step = `add an address to ${this.#name}`
    const error = await errorOf(send(step, addressRequest(change, 1)))
    if (!error) return true
    if (error.code !== 'EEXIST') throw error
    await send(step, addressRequest({ ...change, replace: true }, 1))
    return false
  }

  async list(): Promise<readonly string[]> {
    const found: string[] = []
    const exists = await this.#findLink()
    if (!exists) return found
    await send('list', localRoutesRequest(this.#link), message => {
      const address = readLocalRoute(message, this.#owner)
      if (address) found.push(address)
    })
    return found
  }

  readonly change: LocalRoutes['change'] = async changes => {
    const owner = this.#owner
    // Without an interface, the route would never expire.
    if (owner.link <= 0) throw new CarillonError('ENODEV', `${this.#name} does not exist`)
    const errors = await changeInBatches(native(), context, changes, (change, sequence) =>
      localRouteRequest(change, owner, sequence),
    )
    return errors.map(error => (error?.code === 'ESRCH' ? undefined : error))
  }

  async remove(): Promise<void> {
    const exists = await this.#findLink()
    if (exists) await send(`remove ${this.#name}`, removeLink(this.#link))
  }
}
