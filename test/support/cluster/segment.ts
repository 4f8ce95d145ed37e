import type { Lab } from '../lab/lab.ts'

/** The IPv4 and IPv6 address of a host on the shared segment. */
export const addressesOf = (last: number): readonly [string, string] => [`10.89.0.${last}`, `fd89::${last}`]
export const clientAddresses = addressesOf(100)
export const routerAddresses = addressesOf(254)

export const clusterCidr = '10.244.0.0/16,fd44::/48'
/** The Pod CIDRs of a node. The first node has index 1. */
export const podNetwork = (index: number): readonly [string, string] => [
  `10.244.${index}.0/24`,
  `fd44:0:0:${index}::/64`,
]

/** Connects the nodes, a client and a router to one segment. */
export async function connectNodes(lab: Lab, nodes: readonly string[]): Promise<void> {
  const { net } = lab
  const hosts = [
    ...nodes.map((name, index) => [name, addressesOf(11 + index)] as const),
    ['client', clientAddresses],
    ['router', routerAddresses],
  ] as const
  for (const [name, [ipv4, ipv6]] of hosts) {
    await lab.addHost(name, [`${ipv4}/24`, `${ipv6}/64`])
    if (name !== 'router') await net.ipIn(name, 'route', 'add', 'default', 'via', routerAddresses[0])
    await net.sysctl(name, { 'net.ipv4.ip_forward': 1, 'net.ipv6.conf.all.forwarding': 1 })
  }
}

/** Adds routes between the nodes' Pod CIDRs. */
export async function routePodNetworks({ net }: Lab, nodes: readonly string[]): Promise<void> {
  for (const name of nodes)
    for (const [index, other] of nodes.entries())
      if (other !== name)
        for (const [family, network] of podNetwork(index + 1).entries())
          await net.ipIn(name, 'route', 'add', network, 'via', addressesOf(11 + index)[family] ?? '')
}
