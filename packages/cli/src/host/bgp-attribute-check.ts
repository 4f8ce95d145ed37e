import type { Problem } from '@carillon/model'
import { familyOf } from '@carillon/runtime'
import { nearest } from '@carillon/runtime/unstable'
import { configErrors } from '@carillon/speaker/unstable'
import { suggestion } from '../config/mistake.ts'
import type { HostSettings, HostVip } from './settings.ts'
import { objectsOf } from './source.ts'
import { isFromDhcp } from './vip-text.ts'

/** Applies the rules of MetalLB's resources to the BGP attributes of each VIP. */
export class BgpAttributeCheck {
  readonly #routerNames: ReadonlySet<string>
  /** By IP family and attributes, which most VIPs share. */
  readonly #errors = new Map<string, Problem | undefined>()

  constructor({ routers = [] }: HostSettings) {
    this.#routerNames = new Set(routers.map(({ name }) => name))
  }

  check(vip: HostVip, refuse: (field: string, message: string) => void): void {
    const names = this.#routerNames
    if (names.size === 0 || Object.keys(vip.bgp ?? {}).length === 0 || isFromDhcp(vip.address)) return
    const unknown = vip.bgp?.peers?.find(name => !names.has(name))
    if (unknown !== undefined) {
      refuse('bgp.peers', `no router is named ${unknown}${suggestion(nearest(unknown, names))}`)
      return
    }
    const error = this.#errorOf(vip)
    if (error) refuse(`bgp.${error.field.replace(/^spec\./, '')}`, error.message)
  }

  #errorOf({ address, bgp }: HostVip): Problem | undefined {
    const key = JSON.stringify([familyOf(address), bgp])
    if (!this.#errors.has(key)) {
      // No error of an advertisement depends on the routers, and parsing those for each VIP would be quadratic.
      const [error] = configErrors(objectsOf({ vips: [{ address, bgp }] }))
      this.#errors.set(key, error)
    }
    return this.#errors.get(key)
  }
}
