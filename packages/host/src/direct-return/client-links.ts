import type { AddressRange } from '@carillon/model'
import { rangesHave } from '@carillon/model/unstable'
import type { Link } from '@carillon/runtime'
import { isHostOnly } from '@carillon/runtime/unstable'

/** The interfaces on which client traffic can arrive, by name. An interface needs no address to announce VIPs. */
export const clientLinks = (links: readonly Link[], podRanges: readonly AddressRange[]): readonly Link[] =>
  links
    .filter(({ name, up, loopback, broadcast, master, addresses }) => {
      const own = addresses.filter(({ scope }) => scope === 'global')
      const isInside =
        loopback || isHostOnly(name) || own.some(({ address }) => rangesHave(podRanges, address))
      return up && !isInside && (own.length > 0 || (broadcast && master === undefined))
    })
    .sort((a, b) => (a.name < b.name ? -1 : 1))
