import type { Link } from '@carillon/runtime'
import { unusable } from './eligibility.ts'
import type { InterfaceAddress, InterfaceResponder } from './interface-responder.ts'
import type { Layer2Settings } from './options.ts'
import type { OwnedAddress } from './owned.ts'
import type { SharedSegments } from './shared-segments.ts'
import { outranks } from './stacked-links.ts'
import { isOnSubnet } from './subnets.ts'

interface InterfaceChoiceContext {
  readonly settings: Layer2Settings
  readonly segments: SharedSegments
  /** By interface index. */
  readonly responders: ReadonlyMap<number, InterfaceResponder>
  readonly links: () => readonly Link[]
}

/** Decides on which interfaces an address is announced. It has no state of its own. */
export class InterfaceChoice {
  readonly #settings: Layer2Settings
  readonly #segments: SharedSegments
  readonly #responders: ReadonlyMap<number, InterfaceResponder>
  readonly #links: () => readonly Link[]

  constructor({ settings, segments, responders, links }: InterfaceChoiceContext) {
    this.#settings = settings
    this.#segments = segments
    this.#responders = responders
    this.#links = links
  }

  /**
   * Whether this interface should announce the address: the advertisement selects it, and no preferred
   * interface on the same segment announces the address.
   */
  shouldAnnounce(owned: OwnedAddress, responder: InterfaceResponder): boolean {
    const isOutranked = this.#segments.stackedWith(responder.link.index).some(index => {
      const other = this.#responders.get(index)
      if (!other?.ready || !this.#isFirstInSubnet(owned, other)) return false
      return outranks(other.link, responder.link, owned.bytes)
    })
    return (
      !isOutranked && this.#isFirstInSubnet(owned, responder) && !this.#belongsElsewhere(owned, responder)
    )
  }

  /** See `Layer2Options.hostAddresses`. An interface that is down counts too, so that the address never moves to another network. */
  #belongsElsewhere(owned: OwnedAddress, { link }: InterfaceResponder): boolean {
    if (owned.interfaces !== 'all' || !this.#settings.hostAddresses.has(owned.text)) return false
    return (
      !isOnSubnet(link, owned.bytes) && this.selectedLinks().some(other => isOnSubnet(other, owned.bytes))
    )
  }

  /** The interfaces that the options select, also those that are down. */
  selectedLinks(): readonly Link[] {
    return this.#links().filter(link => unusable({ ...link, up: true }, this.#settings) === undefined)
  }

  /** Whether the advertisement selects this interface, and no preferred interface in the same subnet. */
  #isFirstInSubnet(owned: OwnedAddress, responder: InterfaceResponder): boolean {
    const isCovered = this.#segments.preferredOver(responder.link.index).some(index => {
      const other = this.#responders.get(index)
      return other?.ready && allows(owned, other)
    })
    return allows(owned, responder) && !isCovered
  }

  /** False for an interface outside the subnet of the address, if another interface is inside. */
  facesClients({ responder, owned }: InterfaceAddress): boolean {
    const isInside = ({ link }: InterfaceResponder): boolean => isOnSubnet(link, owned.bytes)
    return isInside(responder) || ![...this.#responders.values()].some(isInside)
  }
}

function allows(owned: OwnedAddress, responder: InterfaceResponder): boolean {
  return owned.interfaces === 'all' || owned.interfaces.has(responder.link.name)
}
