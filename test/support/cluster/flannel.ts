import { existsSync, readFileSync } from 'node:fs'
import { parseEnv } from 'node:util'
import { eventually } from '../eventually.ts'
import type { KubeadmHosts } from './kubeadm.ts'

/** A CNI network configuration list. */
interface CniConfig {
  readonly plugins: readonly { readonly type: string; readonly delegate?: object }[]
}

/**
 * Waits until K3s's flannel has leased a subnet on a host, and passes K3s's CNI configuration to the host's containerd.
 *
 * The flannel daemon, which sets up VXLAN, routes and masquerading, is part of K3s. The CNI plugin `flannel` is a separate
 * program that Debian does not package. That plugin only reads the daemon's `subnet.env` and delegates to `bridge`, so this
 * function writes the same `bridge` configuration in its place.
 */
export async function installFlannelCni(
  hosts: KubeadmHosts,
  name: string,
  agentFolder: string,
): Promise<void> {
  const subnetFile = hosts.path(name, '/run/flannel/subnet.env')
  await eventually(`flannel to lease a subnet on ${name}`, () => existsSync(subnetFile) || undefined)
  const lease = parseEnv(readFileSync(subnetFile, 'utf8'))
  // The file has the gateway's address, such as 10.244.1.1/24, and `host-local` needs the network's.
  const subnets = [lease.FLANNEL_SUBNET, lease.FLANNEL_IPV6_SUBNET].map(cidr => cidr?.replace(/1\//, '0/'))
  const bridge = {
    type: 'bridge',
    isGateway: true,
    ipMasq: lease.FLANNEL_IPMASQ !== 'true',
    mtu: Number(lease.FLANNEL_MTU),
    ipam: {
      type: 'host-local',
      ranges: subnets.map(subnet => [{ subnet }]),
      routes: [{ dst: lease.FLANNEL_NETWORK }, { dst: lease.FLANNEL_IPV6_NETWORK }],
    },
  }
  const configFile = hosts.path(name, `${agentFolder}/etc/cni/net.d/10-flannel.conflist`)
  const config = JSON.parse(readFileSync(configFile, 'utf8')) as CniConfig
  const plugins = config.plugins.map(plugin =>
    plugin.type === 'flannel' ? { ...bridge, ...plugin.delegate } : plugin,
  )
  hosts.writeCniConfig(name, { ...config, plugins })
}
