import type { KubeLab } from './kube-lab.ts'

/** A Node with Pod CIDRs and an InternalIP. */
export const nodeWithPods = (name: string, i: number): string => `---
apiVersion: v1
kind: Node
metadata: { name: ${name}, labels: { kubernetes.io/hostname: ${name} } }
spec: { podCIDRs: [10.244.${i}.0/24, 'fd44:${i}::/64'] }
status: { addresses: [{ type: InternalIP, address: 10.77.0.1${i + 1} }] }
`

/** Adds a Pod to each node, in its own network namespace (`pod-node-a`). */
export async function addPods(lab: KubeLab, nodes: readonly string[]): Promise<void> {
  const { net } = lab.speakers
  for (const [i, name] of nodes.entries()) {
    // Imitate the CNI bridge plugin, including its masquerading.
    await net.sysctl(name, {
      'net.ipv4.ip_forward': 1,
      'net.ipv6.conf.all.forwarding': 1,
      'net.ipv4.conf.all.rp_filter': 1,
    })
    await net.ipIn(name, 'link', 'add', 'br0', 'type', 'bridge')
    await net.ipIn(name, 'link', 'set', 'br0', 'up')
    await net.ipIn(name, 'addr', 'add', `10.244.${i}.1/24`, 'dev', 'br0')
    await net.ipIn(name, 'addr', 'add', `fd44:${i}::1/64`, 'dev', 'br0', 'nodad')
    for (const [iptables, pods] of [
      ['iptables', '10.244.0.0/16'],
      ['ip6tables', 'fd44::/16'],
    ] as const)
      await net.exec(name, iptables, [
        '-t',
        'nat',
        '-A',
        'POSTROUTING',
        '-s',
        pods,
        '!',
        '-d',
        pods,
        '-j',
        'MASQUERADE',
      ])
    const pod = `pod-${name}`
    await net.host(pod)
    await net.join(name, pod, [`10.244.${i}.5/24`, `fd44:${i}::5/64`])
    await net.ipIn(pod, 'route', 'add', 'default', 'via', `10.244.${i}.1`)
    await net.ipIn(pod, '-6', 'route', 'add', 'default', 'via', `fd44:${i}::1`)
  }
  for (const name of nodes)
    for (const [j, other] of nodes.entries())
      if (other !== name) {
        await net.ipIn(name, 'route', 'add', `10.244.${j}.0/24`, 'via', lab.addressOf(other))
        await net.ipIn(name, '-6', 'route', 'add', `fd44:${j}::/64`, 'via', `fd77::1${j + 1}`)
      }
}
