import { type AddressBytes, compareAddresses, type Family, familyOf, parseAddress } from './address.ts'
import type { Link } from './network.ts'

/** Carillon's egress tunnel, from Pods to the node that holds their Service's address. */
export const egressDevice = 'carillon0'

/** Name patterns of host-internal interfaces: container runtimes, overlays and loopback. */
export const hostOnlyInterfaces: readonly string[] = Object.freeze([
  '^docker.*',
  '^cbr.*',
  '^dummy.*',
  '^virbr.*',
  '^lxcbr.*',
  '^veth.*',
  '^lo$',
  '^cali.*',
  '^tunl.*',
  '^flannel.*',
  '^kube-ipvs.*',
  '^cni.*',
  '^nodelocaldns.*',
  '^lxc.*',
  `^${egressDevice}$`,
])

/** More host-internal interfaces. MetalLB announces on these by default, so Carillon does too. */
const furtherHostOnly = [
  '^br-[0-9a-f]{12}$',
  '^podman',
  '^nerdctl',
  '^lxdbr',
  '^incusbr',
  '^kube-bridge$',
  '^weave',
  '^vxlan',
  '^carillon',
  '^cilium_',
  '^antrea-',
  '^ovn-k8s-',
]

const hostOnly = new RegExp([...hostOnlyInterfaces, ...furtherHostOnly].join('|'))

/** Whether the interface name denotes a host-internal interface. */
export const isHostOnly = (name: string): boolean => hostOnly.test(name)

/** Picks a global address of these interfaces. Prefers stable over transient, then subnet over host prefix, then the lowest. */
export function globalAddress(links: readonly Link[], family: Family): AddressBytes | undefined {
  const single = family === 4 ? 32 : 128
  const [first] = links
    .flatMap(link => link.addresses)
    .filter(entry => familyOf(entry.address) === family && entry.scope === 'global' && entry.usable)
    .map(({ address, prefixLength, transient }) => ({
      rank: (transient ? 2 : 0) + (prefixLength === single ? 1 : 0),
      bytes: parseAddress(address),
    }))
    .sort((a, b) => a.rank - b.rank || compareAddresses(a.bytes, b.bytes))
  return first?.bytes
}

/**
 * The address at which other hosts reach this host: an address of the default route's interface, else of any
 * interface that is not host-internal. Never from loopback, which may carry VIPs on every host.
 */
export function mainAddress(
  links: readonly Link[],
  family: Family,
  defaultLink: string | undefined,
): AddressBytes | undefined {
  const own = links.filter(({ loopback }) => !loopback)
  const main = own.filter(({ name }) => name === defaultLink)
  const others = own.filter(({ name, up }) => up && !isHostOnly(name))
  return globalAddress(main, family) ?? globalAddress(others, family)
}
