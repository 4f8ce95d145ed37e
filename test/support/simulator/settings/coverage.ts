// Where each setting is tested. A name is a field of the configuration file, or else the library's option, or
// else the flag. A new setting must be drawn, or be harmless.
import type { KubernetesScenario } from '../kubernetes/scenario.ts'
import type { Scenario as RoutineScenario } from '../routine/scenario.ts'
import type { Scenario } from '../scenario.ts'

/** The scenarios of one seed number. */
export interface Seed {
  readonly settings: Scenario
  readonly leased: Scenario
  readonly routine: RoutineScenario
  readonly kubernetes: KubernetesScenario
}

type Draws = Readonly<Record<string, (seed: Seed) => unknown>>

/** Settings that a part of the scenario passes to the product under their own names. */
function passed<Part extends object>(
  prefix: string,
  partOf: (seed: Seed) => Part | undefined,
  ...names: (keyof Part & string)[]
): Draws {
  return Object.fromEntries(names.map(name => [prefix + name, (seed: Seed) => partOf(seed)?.[name]]))
}

const bfdOf = ({ settings: { peer } }: Seed) => (typeof peer?.bfd === 'object' ? peer.bfd : undefined)

/** The value of each setting in a seed. It must differ between seeds. */
// biome-ignore format: a table
export const drawn: Draws = {
  ...passed('', seed => seed.settings, 'sticky', 'spread', 'holdDownMs', 'profile', 'key', 'label', 'checkPeriodMs'),
  ...passed('', seed => seed.settings, 'rankRoutes', 'bgpDrainTimeMs', 'stallTimeoutMs', 'failOverAfterMs'),
  ...passed('', seed => seed.settings, 'hooksPerGroup', 'hookRetries'),
  ...passed('', seed => seed.kubernetes, 'avoidCordoned', 'ignoreExcludeLb'),
  ...passed('layer2.', seed => seed.settings.layer2, 'rounds', 'roundIntervalMs', 'refreshMs', 'frameBudget', 'probe'),
  ...passed('layer2.', seed => seed.settings.layer2, 'defend', 'conflictGraceMs', 'hostAddresses'),
  ...passed('layer2.', seed => seed.settings.layer2, 'interfaces', 'excludeInterfaces'),
  ...passed('addresses[].', seed => seed.settings, 'syncGroup', 'onInterface'),
  ...passed('addresses[].', seed => seed.routine.entries[0], 'addresses', 'data', 'nodes', 'preferredNodes'),
  ...passed('addresses[].', seed => seed.routine.entries[0], 'strictHealthCheck', 'layer2', 'bgp'),
  ...passed('addresses[].bgp.', seed => seed.settings.attributes, 'communities', 'localPref', 'asPathPrepend', 'peers'),
  ...passed('bgp.peers[].', seed => seed.settings.peer, 'name', 'nodes', 'holdTimeSeconds', 'ebgpMultiHop', 'bfd'),
  ...passed('bgp.peers[].bfd.', bfdOf, 'receiveInterval', 'transmitInterval', 'detectMultiplier', 'passiveMode'),
  ...passed('defineAnnouncer.', seed => seed.settings.provider, 'timeoutMs', 'concurrency', 'refreshMs'),
  'defineAnnouncer.claim':         seed => seed.settings.provider?.actionMs,
  'defineAnnouncer.release':       seed => seed.settings.provider?.neverReleases,
  announcers:                      seed => seed.settings.customAnnouncer,
  accept:                          seed => seed.settings.noDelivery,
  peers:                           seed => seed.settings.nodes,
  keyFile:                         seed => !seed.settings.embedded && seed.settings.key,
  whenIsolated:                    seed => seed.settings.silent,
  checkOwners:                     seed => seed.settings.trustsOwners,
  healthCheck:                     seed => seed.settings.healthChecks,
  strictHealthCheck:               seed => seed.settings.strictChecks,
  healthCheckIntervalMs:           seed => seed.settings.embedded && seed.settings.checkPeriodMs,
  manifests:                       seed => !seed.settings.embedded,
  onMove:                          seed => !seed.settings.embedded,
  onRelease:                       seed => !seed.settings.embedded,
  revision:                        seed => seed.settings.revisions,
  quorum:                          seed => seed.leased.nodes,
  quorumLeaseMs:                   seed => seed.leased.leaseMs,
  addresses:                       seed => seed.settings.vips.length,
  'addresses[].address':           seed => seed.settings.vips[0],
  'addresses[].key':               seed => seed.routine.steps.some(({ kind }) => kind === 'rename'),
  'addresses[].nodeSelector':      seed => seed.routine.entries[0]?.zone,
  'addresses[].healthCheck':       seed => seed.routine.entries[0]?.check,
  'addresses[].lease':             seed => seed.leased.primaries,
  'addresses[].layer2.interfaces': seed => seed.settings.namesInterfaces,
  'addresses[].bgp.singleOwner':   seed => seed.settings.singleOwner,
  'bgp.asn':                       seed => seed.settings.ibgp,
  'bgp.peers':                     seed => seed.settings.bgp,
  'bgp.peers[].asn':               seed => seed.settings.ibgp,
  'bgp.peers[].address':           seed => seed.settings.management,
  'bgp.peers[].sourceAddress':     seed => seed.settings.management,
  'bgp.peers[].gracefulRestart':   seed => seed.settings.gracefulRestart,
  'bgp.peers[].dualStack':         seed => seed.settings.bothProtocols,
}

/** The settings that cannot change what a client gets during a fault, by reason. Spaces separate the names. */
export const harmless: Readonly<Record<string, string>> = {
  'only observes':
    'http log logLevel logFormat metrics --metrics-cert-dir --metrics-port --secure-metrics-port',
  'is how every seed runs the product': 'clock network random',
  'only lifts a refusal at the start': 'insecure',
  'only identifies a party or its socket':
    'name bind advertise defineAnnouncer.name bgp.routerId bgp.peers[].port',
  'is a credential or a filter: a wrong one is a lost session or a failed check, which seeds draw':
    'checkCert checkKey bgpPasswordFiles bgp.peers[].password bgp.peers[].passwordFile bgp.peers[].bfd.minimumTtl',
  'only selects which VIPs exist, or where they are read':
    'source standalone recursive loadBalancerClass --openelb defineAnnouncer.families',
  'only adds a health check or a hook, which seeds draw':
    'checkPorts trackInterfaces addresses[].trackInterfaces addresses[].onMove addresses[].onRelease',
  'concerns the allocation or admission in the controller, and no speaker':
    '--address-reuse-delay --cert-dir --webhook-mode --webhook-failure-policy --ipam --ipam-cluster --ipam-secret-dir --ipam-url',
}

/**
 * The settings that can affect clients, but that no seed draws, by the test that covers them instead. Most need
 * routing, packet filters or a peer that the simulated site lacks. This list may only shrink.
 */
export const unsimulated: Readonly<Record<string, string>> = {
  'test/namespaces/dataplane/dsr.test.ts': '--direct-return',
  'test/namespaces/dataplane/egress.test.ts': '--egress --egress-except',
  'test/namespaces/hosts/config-file.test.ts':
    'addresses[].routes addresses[].routes[].to addresses[].routes[].via addresses[].routes[].interface addresses[].routes[].metric',
  'test/namespaces/hosts/vrrp.test.ts': 'vrrp.virtualRouterIds vrrp.version',
  'test/namespaces/interop/bfd/echo.test.ts': 'bgp.peers[].bfd.echoMode bgp.peers[].bfd.echoInterval',
  'test/namespaces/interop/bgp/import.test.ts':
    'bgp.importRoutes bgp.importRoutes.prefixes bgp.importRoutes.table',
  'test/namespaces/interop/bgp/listening.test.ts': 'bgp.listen',
  'test/namespaces/lab/bgp/unnumbered.test.ts': 'bgp.peers[].interface',
  'test/memory/simulation/pod-failover-partitions.test.ts': '--pod-failover',
  'packages/core/src/speaker/announcers/define-announcer.test.ts':
    'defineAnnouncer.speakers defineAnnouncer.advertises',
  'packages/gossip/src/memberlist-config.test.ts': 'gossipConfig',
  'test/namespaces/lab/duplicate-address.test.ts': 'layer2.thread',
}
