import type { HealthEnvironment } from '@carillon/cli/unstable'
import { sleep } from '@carillon/runtime/unstable'
import type { Environment } from '../site/node.ts'
import type { Cluster } from './cluster.ts'
import type { KubernetesNode } from './node.ts'
import { clusterIpOf } from './scenario.ts'

const connectTimeoutMs = 1000

/** Answers a speaker's probes of kube-proxy, cluster IPs and Pod IPs from the true state of the nodes. */
export function probesOf(cluster: Cluster, { name, clock, random }: Environment): HealthEnvironment {
  const { services, withoutKubeProxy, otherProxyOn } = cluster.scenario
  const node = cluster.node(name)

  /** The node of the Pod to which a new connection leads. */
  function destinationOf(address: string): KubernetesNode | undefined {
    const service = services.find(each => clusterIpOf(each) === address)
    if (!service) return cluster.nodes.find(host => services.some(each => host.podIpOf(each) === address))
    const backends = node.backendsOf(service)
    return backends[Math.floor(random() * backends.length)]
  }

  return {
    clock,
    random,
    async connects(address) {
      const destination = destinationOf(address)
      const succeeds = destination !== undefined && node.reachesPodsOn(destination)
      await sleep(clock, succeeds ? 1 : connectTimeoutMs)
      return succeeds
    },
    async probeKubeProxy() {
      await sleep(clock, 1)
      if (node.has('deadKubeProxy') || node.has('moveHealthPort')) return false
      return !withoutKubeProxy && node.number !== otherProxyOn
    },
  }
}
