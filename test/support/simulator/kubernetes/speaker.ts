import { arp } from '@carillon/arp'
import { bgp } from '@carillon/bgp'
import { nodeHealth } from '@carillon/cli/unstable'
import { Client, KubernetesSource } from '@carillon/kubernetes'
import { PodPeers } from '@carillon/kubernetes/unstable'
import { type Logger, noMetrics } from '@carillon/runtime'
import { definedFields } from '@carillon/runtime/unstable'
import { openNode, type SpeakerNode } from '@carillon/speaker/unstable'
import type { Environment, Instance } from '../site/node.ts'
import { type ApiPath, ApiTransport } from './api-transport.ts'
import type { Cluster } from './cluster.ts'
import { namespace } from './manifests.ts'
import { probesOf } from './probes.ts'

/** A logged error is a violation, except the report that the API server is unreachable. */
function loggerOf({ trace }: Cluster, name: string): Logger {
  const strict = trace.logger(name)
  const log: Logger = {
    ...strict,
    error(fields, message) {
      if (message.startsWith('cannot read the resources')) trace.add(`  ${name}: ${message}`)
      else strict.error(fields, message)
    },
    child: () => log,
  }
  return log
}

/** Assembles and starts a speaker as `carillon speaker` does, without its status writers and HTTP servers. */
export async function startSpeaker(cluster: Cluster, environment: Environment): Promise<Instance> {
  const { name, network, clock, random } = environment
  const { sticky, spread, holdDownMs, avoidCordoned, ignoreExcludeLb, dropsApiPackets } = cluster.scenario
  const node = cluster.node(name)
  const { address } = node.host
  const log = loggerOf(cluster, name)

  const cutPath: ApiPath = dropsApiPackets ? 'dropped' : 'refused'
  const transport = new ApiTransport(cluster.store, clock, () => (node.isCutFromApi ? cutPath : 'open'))
  const client = new Client({ transport, clock })
  const access = { client, namespace, clock, random, log }
  const source = new KubernetesSource({ ...access, usedAddresses: true, detail: 'elections' })
  const signs = nodeHealth({ node: name, source, network, checks: [] }, probesOf(cluster, environment))

  let found: readonly string[] = []
  const peers = new PodPeers({ ...access, labels: 'component=speaker' }, addresses => {
    found = addresses.filter(peer => peer !== address)
    local.cluster?.join(found)
  })
  const discover = (): Promise<readonly string[]> => peers.start().then(() => found)

  const local: SpeakerNode = await openNode({
    ...definedFields({ sticky, spread, holdDownMs, avoidCordoned, ignoreExcludeLb }),
    node: name,
    source,
    standalone: false,
    assignments: 'adopt',
    checkOwners: true,
    announcers: cluster.router ? [arp(), bgp()] : [arp()],
    gossip: { bind: { address, port: 7946 }, join: [], discover, profile: 'fast' },
    health: signs.health,
    knownOwners: signs.knownOwners,
    prepare: () => signs.start(local.speaker, local.cluster),
    isHostStopping: async () => node.has('cordon'),
    network,
    clock,
    random,
    log,
    metrics: noMetrics,
    version: 'simulated',
  })

  let isClosing = false
  return {
    ready: local.start().catch((error: Error) => {
      // A stop cancels a start that still waits for the API server.
      if (!isClosing) cluster.trace.violate('error', `${name} cannot start: ${error.message}`)
    }),
    holds: vip => local.speaker.outcomes.of(name, vip)?.state === 'announced',
    async close() {
      isClosing = true
      await local.drainRoutes()
      await peers.close()
      await local.close()
    },
  }
}
