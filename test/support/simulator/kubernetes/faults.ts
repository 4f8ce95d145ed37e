import { segments } from '../site/site.ts'
import type { Cluster } from './cluster.ts'
import type { KubernetesNode } from './node.ts'
import { type Fault, type FaultKind, nodeName } from './scenario.ts'

type End = () => void

const clusterWide: ReadonlySet<FaultKind> = new Set(['apiOutage', 'removeService', 'replacePods'])

function reboot({ site }: Cluster, node: KubernetesNode, withoutRoutesMs = 0): readonly End[] {
  const boot = node.host.machine.crash()
  node.host.kill()
  node.proxyTargets = []
  const addRoutes = node.begin('withoutRoutes')
  return [node.begin('reboot'), boot, () => site.clock.after(withoutRoutesMs, addRoutes), node.host.inhibit()]
}

/** The evicted Pods close their ports at once, and their endpoints stay `serving` until the fault ends. */
function evictPods({ scenario }: Cluster, from: KubernetesNode, to: KubernetesNode): readonly End[] {
  const services = scenario.services.filter(service => from.runs(service))
  for (const service of services) {
    from.setPod(service, 'terminating')
    to.setPod(service, 'running')
  }
  return services.map(service => () => from.setPod(service, 'absent'))
}

function loseRouter({ site }: Cluster, { name }: KubernetesNode): End {
  const pair = [name, 'router']
  return site.network.impair({ cut: true }, ({ from, to }) => pair.includes(from) && pair.includes(to))
}

/** Starts a fault, and returns the steps that end it. */
function inject(cluster: Cluster, fault: Fault): readonly End[] {
  const node = cluster.node(nodeName(fault.node))
  const { host } = node
  switch (fault.kind) {
    case 'apiOutage':
    case 'removeService':
      return cluster.nodes.map(each => each.begin(fault.kind))
    case 'replacePods':
      // The Pods get new IPs, so a proxy forwards nothing until it has written its rules again.
      for (const each of cluster.nodes) each.proxyTargets = []
      return []
    case 'reboot':
      return reboot(cluster, node, fault.withoutRoutesMs)
    case 'evictPods':
      return evictPods(cluster, node, cluster.node(nodeName(fault.to ?? 0)))
    case 'unplug':
      // The watches outlast a short cut. A long cut needs `loseApiServer` too.
      return [host.machine.unplug(segments.lan.link)]
    case 'loseRouter':
      return [loseRouter(cluster, node)]
    case 'stop':
      host.stop().catch((error: Error) => cluster.trace.violate('error', `${node.name}: ${error.message}`))
      return [host.inhibit()]
    case 'kill':
      host.kill()
      return [host.inhibit()]
    case 'blockMainThread':
      return host.process ? [host.process.mainThread.pause()] : []
    case 'loseApiServer':
    case 'deadKubeProxy':
    case 'moveHealthPort':
    case 'cordon':
    case 'exclude':
      return [node.begin(fault.kind)]
    default:
      throw new TypeError(`unknown fault ${fault.kind}`)
  }
}

/** Schedules the start and the end of a fault, and calls `changed` after both. */
export function schedule(cluster: Cluster, fault: Fault, changed: () => void): void {
  const { site, trace, store } = cluster
  const label = clusterWide.has(fault.kind) ? fault.kind : `${fault.kind} ${nodeName(fault.node)}`
  let ends: readonly End[] = []

  site.clock.after(fault.at, () => {
    trace.add(`BEGIN ${label}`)
    ends = inject(cluster, fault)
    store.wakeWatches()
    changed()
  })
  site.clock.after(fault.at + fault.ms, () => {
    trace.add(`END ${label}`)
    for (const end of ends) end()
    changed()
  })
}
