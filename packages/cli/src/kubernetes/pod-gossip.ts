import { isIPv6 } from 'node:net'
import { join } from 'node:path'
import type { KubernetesSource } from '@carillon/kubernetes'
import { PodPeers } from '@carillon/kubernetes/unstable'
import { type Endpoint, type Logger, systemClock } from '@carillon/runtime'
import { definedFields } from '@carillon/runtime/unstable'
import type { GossipMembership, GossipSettings } from '@carillon/speaker/unstable'
import type { SpeakerOptions } from '../command-line/flags/in-cluster.ts'
import { parseEndpoint } from '../endpoint.ts'
import { gossipKeyReader } from './gossip-key.ts'
import { gossipPortOf } from './gossip-port.ts'
import { type Access, optionalFile } from './pod.ts'
import { secretFile } from './secret-file.ts'

/** Mount path of MetalLB's optional ConfigMap with gossip settings. */
const memberlistFile = '/etc/metallb/memberlist/config.json'

interface GossipContext {
  readonly node: string
  readonly log: Logger
  readonly cluster: () => GossipMembership | undefined
  readonly access: Access
  readonly options: SpeakerOptions
  readonly source: KubernetesSource
  /** Called with a reason while the key is missing, and with undefined once it is available. */
  readonly waiting: (message: string | undefined) => void
}

interface PodGossip {
  readonly settings: GossipSettings
  readonly peers: PodPeers
}

/** Sets up gossip with the other speakers. As in MetalLB, it needs their labels and a bind address. */
export async function gossipOf(context: GossipContext): Promise<PodGossip | undefined> {
  const { node, log, access, options, source, cluster } = context
  const { mlLabels: labels, mlBindaddr: address } = options
  if (!labels || !address) {
    log.warn(
      {},
      'gossip is disabled: set --ml-labels and --ml-bindaddr; until then, node liveness comes from Kubernetes',
    )
    return undefined
  }
  const bind = bindOf(address, options.mlBindport)
  const { client, namespace } = access
  let found: readonly string[] = []
  const complete = (): boolean => {
    const { length } = source.current().nodes
    return length > 0 && (cluster()?.alive().size ?? 0) >= length
  }
  const common = { client, clock: systemClock, random: Math.random, log }
  const peers = new PodPeers({ ...common, namespace, labels, complete }, (addresses, pods) => {
    found = addresses.filter(peer => peer !== address)
    cluster()?.join(found)
    const same = pods.flatMap(pod => (pod.address === address && pod.node !== node ? (pod.node ?? []) : []))
    cluster()?.setSameAddress(same.sort())
  })
  const { mlSecretKeyPath, mlSecretName, gossipLabel } = options
  const config = (await optionalFile(memberlistFile)) === undefined ? undefined : memberlistFile
  const settings: GossipSettings = {
    bind,
    join: [],
    nameOption: '--node-name',
    keyOption: '--ml-secret-key-path',
    discover: async () => {
      await peers.start()
      return found
    },
    profile: options.gossipProfile ?? (options.mlWanConfig ? 'wan' : 'fast'),
    ...(mlSecretKeyPath === undefined ? {} : { keyFile: join(mlSecretKeyPath, secretFile) }),
    ...(mlSecretName === undefined
      ? {}
      : { readKey: gossipKeyReader({ ...common, namespace, name: mlSecretName, waiting: context.waiting }) }),
    ...definedFields({ label: gossipLabel, config }),
  }
  return { settings, peers }
}

function bindOf(address: string, port: string | undefined): Endpoint {
  const number = gossipPortOf(port)
  return parseEndpoint('--ml-bindaddr', isIPv6(address) ? `[${address}]:${number}` : `${address}:${number}`)
}
