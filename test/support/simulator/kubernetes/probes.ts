import type { HealthEnvironment } from '@carillon/cli/unstable'
import { sleep } from '@carillon/runtime/unstable'
import type { Environment } from '../site/node.ts'
import type { Cluster } from './cluster.ts'

/** Answers a speaker's probe of kube-proxy from the true state of its node. */
export function probesOf(cluster: Cluster, { name, clock, random }: Environment): HealthEnvironment {
  const { withoutKubeProxy, otherProxyOn } = cluster.scenario
  const node = cluster.node(name)

  return {
    clock,
    random,
    async probeKubeProxy() {
      await sleep(clock, 1)
      if (node.has('deadKubeProxy') || node.has('moveHealthPort')) return false
      return !withoutKubeProxy && node.number !== otherProxyOn
    },
  }
}
