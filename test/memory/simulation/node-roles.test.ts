import { env } from 'node:process'
import { expect, it } from 'vitest'
import { resource } from '../../support/memory/resource.ts'
import { type Hosts, runs } from '../../support/memory/sites.ts'
import { Site } from '../../support/simulator/site/site.ts'

const names = Array.from({ length: 20 }, (_, i) => `node-${i}`)
const seed = Number(env.CARILLON_SEED ?? 1)

/** Ten IPs per family in each of two pools: `wide` is announced on all interfaces, `narrow` only on `eth1`. */
const addresses = Array.from({ length: 10 }, (_, i) => [
  `10.0.0.${i + 1}`,
  `10.0.1.${i + 1}`,
  `fd00::${i + 1}`,
  `fd01::${i + 1}`,
]).flat()
const isNarrow = (address: string): boolean => /^(10\.0\.1|fd01)/.test(address)

const services = addresses.map((address, i) =>
  resource(
    'v1',
    'Service',
    `web-${i}`,
    {
      type: 'LoadBalancer',
      ports: [{ port: 80 }],
      ipFamilies: [address.includes(':') ? 'IPv6' : 'IPv4'],
    },
    { 'metallb.io/loadBalancerIPs': address },
  ),
)
const metallb = 'metallb.io/v1beta1'
const pools = [
  resource(metallb, 'IPAddressPool', 'wide', { addresses: ['10.0.0.0/24', 'fd00::/64'] }),
  resource(metallb, 'IPAddressPool', 'narrow', { addresses: ['10.0.1.0/24', 'fd01::/64'] }),
  resource(metallb, 'L2Advertisement', 'wide', { ipAddressPools: ['wide'] }),
  resource(metallb, 'L2Advertisement', 'narrow', { ipAddressPools: ['narrow'], interfaces: ['eth1'] }),
]

const manifests = [...pools, ...services]
/** A host that missed the last rollout has only half of the Services. */
const olderCount = services.length / 2

const capabilities = ['ipv4', 'ipv6', 'eth1', 'manifests', 'link'] as const
type Capability = (typeof capabilities)[number]

/** Takes a capability from a host, and returns the function that restores it. */
function remove(hosts: Hosts, name: string, capability: Capability): () => void {
  const { machine } = hosts.node(name)
  const { source } = hosts.on(name)
  if (capability === 'link') return machine.isolate()
  if (capability === 'eth1') return machine.unplug('eth1')
  if (capability === 'manifests') {
    source.set([...pools, ...services.slice(0, olderCount)])
    return () => source.set(manifests)
  }
  // ARP needs broadcasts, and NDP a link-local address.
  const links = machine.host.interfaces()
  for (const link of links)
    machine.host.setLink(
      capability === 'ipv4'
        ? { ...link, broadcast: false }
        : { ...link, addresses: link.addresses.slice(0, 2) },
    )
  return () => {
    for (const link of links) machine.host.setLink(link)
  }
}

const isNeeded = (capability: Capability | undefined, address: string): boolean =>
  capability === (address.includes(':') ? 'ipv6' : 'ipv4') ||
  (capability === 'eth1' && isNarrow(address)) ||
  (capability === 'manifests' && addresses.indexOf(address) >= olderCount)

it(`exactly one capable node announces each IP, whichever capabilities nodes lose (CARILLON_SEED=${seed})`, async () => {
  const hosts = await new Site(seed, runs(manifests), ['lan', 'wan']).form(names, 5000)
  const lost = new Map<string, { readonly capability: Capability; readonly restore: () => void }>()
  for (let round = 0; round < 10; round++) {
    for (const [name, { restore }] of lost) if (hosts.random() < 0.5 && lost.delete(name)) restore()
    await hosts.run(3000)
    for (const capability of capabilities) {
      const owners = addresses.flatMap(address => hosts.holders(address)).filter(name => !lost.has(name))
      const name = owners[Math.floor(hosts.random() * owners.length)] ?? ''
      lost.set(name, { capability, restore: remove(hosts, name, capability) })
    }
    // Peers that have just become the watchers of a node allow it a second to respond.
    await hosts.run(1500)
    for (const address of addresses) {
      const lacks = hosts
        .holders(address)
        .map(name => lost.get(name)?.capability)
        .filter(what => what !== 'link')
      expect(
        lacks.map(what => isNeeded(what, address)),
        `round ${round}, ${address}`,
      ).toEqual([false])
    }
  }
})
