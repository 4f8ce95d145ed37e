import type { ProfileName } from '@carillon/gossip'
import type { Options } from './flag.ts'
import { announcingFlags, gossipProfiles, healthFlags, logFlags } from './shared.ts'

/** Names and environment variables of these flags are MetalLB's. */
const podFlags = {
  kubeconfig: {
    value: '<file>',
    description: "kubeconfig file (default: in-cluster configuration, or kubectl's)",
  },
  namespace: {
    value: '<name>',
    description: "namespace of the metallb.io resources (default: the Pod's namespace)",
    env: 'METALLB_NAMESPACE',
  },
  podName: {
    value: '<name>',
    description: 'name of this Pod, which becomes the owner of the objects that it creates',
    env: 'METALLB_POD_NAME',
  },
} as const

const lbClassFlag = {
  lbClass: {
    value: '<class>',
    description:
      'handle Services with this loadBalancerClass; "class," also handles Services without a class',
  },
} as const

const openElbFlag = {
  openelb: {
    description: "also read OpenELB's Eip, BgpConf and BgpPeer resources and its Service annotations",
    default: false,
  },
} as const

const httpFlags = {
  http: {
    value: '<address:port>',
    description: 'listen address for status, probes and metrics; "off" disables it',
    default: '127.0.0.1:7472',
  },
  port: {
    value: '<port>',
    description: 'also serve status, probes and metrics on this port on all addresses; 0 disables it',
    type: 'count',
    default: 0,
  },
  metricsPort: {
    value: '<port>',
    description: 'serve only metrics on this port on all addresses; 0 disables it',
    type: 'count',
    default: 0,
  },
  healthProbePort: {
    value: '<port>',
    description: 'port for liveness and readiness probes',
    type: 'count',
    min: 1,
  },
  secureMetricsPort: {
    value: '<port>',
    description:
      'serve metrics over TLS on this port on all addresses, to clients with RBAC permission to get /metrics; 0 disables it',
    type: 'count',
    default: 0,
  },
} as const

const certificateFlag = {
  metricsCertDir: {
    value: '<folder>',
    description:
      'directory with tls.crt and tls.key for --secure-metrics-port (default: a new self-signed certificate at every start)',
  },
} as const

const tlsFlags = {
  tlsMinVersion: { value: '<version>', description: 'VersionTLS12 or VersionTLS13 (default: VersionTLS13)' },
  tlsCipherSuites: {
    value: '<names>',
    description: 'comma-separated cipher suites for TLS 1.2',
    type: 'names',
  },
  tlsCurvePreferences: { value: '<names>', description: 'comma-separated elliptic curves', type: 'names' },
} as const

type ClusterFlags = typeof podFlags &
  typeof lbClassFlag &
  typeof httpFlags &
  typeof certificateFlag &
  typeof tlsFlags &
  typeof logFlags

/** Flags of every in-cluster command; `carillon servicelb` has only these. */
export const clusterFlags: ClusterFlags = {
  ...podFlags,
  ...lbClassFlag,
  ...httpFlags,
  ...certificateFlag,
  ...tlsFlags,
  ...logFlags,
}

const secretFlags = {
  mlSecretName: {
    value: '<name>',
    description: 'name of the Secret to create with the gossip key of the speakers',
    env: 'METALLB_ML_SECRET_NAME',
  },
  deployment: {
    value: '<name>',
    description: 'Deployment to set as the owner of the gossip Secret',
    env: 'METALLB_DEPLOYMENT',
  },
} as const

const allocationFlags = {
  addressReuseDelay: {
    value: '<seconds>',
    description: 'time before a released IP is assigned to another Service, unless no other IP is free',
    type: 'count',
    default: 300,
  },
} as const

const ipamFlags = {
  ipamUrl: {
    value: '<url>',
    description: 'URL of the IPAM for pools with the annotation carillon.io/addresses-from: ipam',
  },
  ipam: {
    value: '<kind>',
    description: 'IPAM type: netbox, phpipam, or http (generic API)',
    choices: ['http', 'netbox', 'phpipam'] as const,
    default: 'http',
  },
  ipamCluster: { value: '<name>', description: 'unique name of this cluster in the IPAM' },
  ipamSecretDir: {
    value: '<folder>',
    description: 'directory with the IPAM credentials: a file named token, and ca.crt for a private CA',
  },
} as const

const failoverFlags = {
  podFailover: {
    value: '<services>',
    description:
      'Services whose Pods on failed nodes get no new connections: the LoadBalancer Services that Carillon handles, all, or none',
    choices: ['load-balancers', 'all', 'none'],
    default: 'load-balancers',
  },
  mlBindport: {
    value: '<port>',
    description: 'gossip port of the speakers (default: 7946)',
    env: 'METALLB_ML_BIND_PORT',
  },
  gossipLabel: { value: '<text>', description: 'gossip label of the speakers' },
} as const

const webhookFlags = {
  webhookMode: {
    value: '<mode>',
    description: 'whether to serve the admission and conversion webhooks',
    choices: ['enabled', 'disabled', 'onlywebhook'],
    default: 'enabled',
  },
  webhookFailurePolicy: {
    value: '<policy>',
    description:
      'failurePolicy to set on the webhook configurations that the controllers manage; Ignore applies while they are scaled to 0',
    choices: ['Fail', 'Ignore'],
    default: 'Fail',
  },
  webhookPort: {
    value: '<port>',
    description: 'port of the webhook server',
    type: 'count',
    min: 1,
    default: 9443,
  },
  webhookSecret: {
    value: '<name>',
    description: 'Secret with the webhook certificates',
    default: 'metallb-webhook-cert',
  },
  certServiceName: {
    value: '<name>',
    description: 'Service through which the API server reaches the webhooks',
    default: 'metallb-webhook-service',
  },
  certDir: {
    value: '<folder>',
    description: 'directory with tls.crt and tls.key to use instead of generated certificates',
    default: '/tmp/k8s-webhook-server/serving-certs',
  },
  disableCertRotation: {
    description: 'do not generate certificates; wait for them in --cert-dir',
    default: false,
  },
} as const

const directFlag = {
  directReturn: {
    value: '<which>',
    description:
      'direct server return (DSR), which keeps connections open across a failover and preserves the client source IP: for Services with the annotation carillon.io/direct-return (annotated), or for all; needs CAP_NET_ADMIN',
    choices: ['annotated', 'all'] as const,
  },
} as const

/** MetalLB flags that have no effect. */
const ignoredByController = {
  pprofBindAddress: { value: '<address>', ignored: true },
  webhookHttp2: { ignored: true },
} as const

type ControllerFlags = ClusterFlags &
  typeof allocationFlags &
  typeof ipamFlags &
  typeof failoverFlags &
  typeof openElbFlag &
  typeof secretFlags &
  typeof webhookFlags &
  typeof ignoredByController

export const controllerFlags: ControllerFlags = {
  ...clusterFlags,
  ...allocationFlags,
  ...ipamFlags,
  ...failoverFlags,
  ...openElbFlag,
  ...secretFlags,
  ...webhookFlags,
  ...ignoredByController,
}

const nodeFlag = {
  nodeName: {
    value: '<name>',
    description: 'name of this node in Kubernetes (default: the host name)',
    type: 'name',
    env: 'METALLB_NODE_NAME',
  },
} as const

const gossipFlags = {
  mlBindaddr: {
    value: '<address>',
    description: 'gossip listen address',
    env: 'METALLB_ML_BIND_ADDR',
  },
  mlBindport: { value: '<port>', description: 'gossip port (default: 7946)', env: 'METALLB_ML_BIND_PORT' },
  mlLabels: {
    value: '<selector>',
    description: 'label selector of the speaker Pods, used to discover gossip members',
    env: 'METALLB_ML_LABELS',
  },
  mlSecretKeyPath: {
    value: '<folder>',
    description: 'directory where the gossip Secret is mounted',
    env: 'METALLB_ML_SECRET_KEY_PATH',
  },
  mlSecretName: {
    value: '<name>',
    description: 'name of the gossip Secret, which is read from the API server until it is mounted',
    env: 'METALLB_ML_SECRET_NAME',
  },
  mlWanConfig: { description: 'same as --gossip-profile wan', default: false },
  gossipProfile: {
    value: '<profile>',
    description: 'timing profile for failure detection (default: fast)',
    choices: gossipProfiles as readonly ProfileName[],
  },
  gossipLabel: { value: '<text>', description: 'accept gossip only from speakers with the same label' },
} as const

const egressFlags = {
  egress: {
    description:
      "use a Service's IP as the source IP (SNAT) of its Pods' outbound connections, if it has the annotation carillon.io/egress; needs CAP_NET_ADMIN",
    default: false,
  },
  egressExcept: {
    value: '<prefix>',
    description:
      'destination to exclude from egress SNAT, in addition to nodes, Services and podCIDRs (repeatable)',
    type: 'many',
  },
} as const

/** MetalLB flags that have no effect. */
const ignoredBySpeaker = {
  host: { value: '<address>', ignored: true },
  bgpDebounceTimeout: { value: '<ms>', ignored: true },
  pprofBindAddress: { value: '<address>', ignored: true },
  frrk8sNamespace: { value: '<name>', ignored: true },
  frrk8sSecretPassthrough: { ignored: true },
} as const

type SpeakerFlags = ClusterFlags &
  typeof nodeFlag &
  typeof announcingFlags &
  typeof healthFlags &
  typeof openElbFlag &
  typeof gossipFlags &
  typeof egressFlags &
  typeof directFlag &
  typeof ignoredBySpeaker

export const speakerFlags: SpeakerFlags = {
  ...clusterFlags,
  ...nodeFlag,
  ...announcingFlags,
  ...healthFlags,
  ...openElbFlag,
  ...gossipFlags,
  ...egressFlags,
  ...directFlag,
  ...ignoredBySpeaker,
}

export type PodOptions = Options<typeof podFlags>
export type TlsFlagOptions = Options<typeof tlsFlags>
export type SecureMetricsOptions = Options<typeof certificateFlag> & TlsFlagOptions
export type ListenerOptions = Options<typeof httpFlags> & SecureMetricsOptions
export type IpamOptions = Options<typeof ipamFlags>
export type WebhookOptions = Options<typeof webhookFlags> & TlsFlagOptions

export type ControllerOptions = Options<ControllerFlags>
export type ServiceLBOptions = Options<ClusterFlags>
export type SpeakerOptions = Options<SpeakerFlags>
