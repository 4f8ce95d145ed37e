import type { ProfileName } from '@carillon/gossip'
import { logLevels } from '../../log/log.ts'
import type { Options } from './flag.ts'
import { settingFlags } from './setting-flags.ts'

export const jsonFlag = { json: { description: 'print JSON', default: false } } as const

/** Flags of commands that read manifests, as in kubectl. Paths can also be positional arguments. */
export const pathFlags = {
  filename: {
    short: 'f',
    value: '<path>',
    description: 'file, directory, or - for standard input; "-f" is optional',
    type: 'many',
  },
  recursive: { short: 'R', description: 'read directories recursively', default: false },
} as const

/** Collects the paths of `--filename`, `--manifests` and positional arguments. At least one is required. */
export const manifestsFlag = {
  manifests: { value: '<path>', description: 'same as --filename', type: 'many', required: true },
} as const

export const speakerHttpFlag = {
  http: {
    value: '<address:port>',
    description: 'HTTP address of the running speaker',
    default: '127.0.0.1:7472',
  },
} as const

export const lbClassFlag = {
  lbClass: { value: '<class>', description: 'handle Services with this loadBalancerClass' },
} as const

export const passwordFlag = {
  bgpPasswordFile: {
    value: '<peer=file>',
    description:
      'file with the TCP-MD5 password of a BGPPeer, instead of a password in the manifests (repeatable)',
    type: 'many',
  },
} as const

export const excludeLbFlag: Pick<typeof settingFlags, 'ignoreExcludeLb'> = {
  ignoreExcludeLb: settingFlags.ignoreExcludeLb,
}

export const logFlags = {
  logLevel: {
    value: '<level>',
    choices: [...logLevels, 'all', 'none'] as readonly string[],
    type: 'logLevel',
    default: 'info',
  },
  logFormat: {
    value: '<format>',
    description:
      'log format on standard error; "journal" is text with a syslog priority (default: json; pretty in a terminal, journal under systemd)',
    choices: ['json', 'pretty', 'journal'],
  },
} as const

const offeredProfiles: Readonly<Record<ProfileName, true>> = {
  fast: true,
  fastest: true,
  lan: true,
  wan: true,
  local: true,
}

/** Names of the failure detection profiles that the flags accept. */
export const gossipProfiles = Object.keys(offeredProfiles) as readonly ProfileName[]

/** For commands that compute from manifests. */
export const planningFlags = {
  alive: {
    value: '<names>',
    description: 'comma-separated nodes that are alive (default: every Node)',
    type: 'names',
  },
  standalone: {
    description: 'use the rules of "carillon run", for hosts without Kubernetes',
    default: false,
  },
} as const

const announcerFlags = {
  excludeInterfaces: {
    value: '<patterns>',
    description:
      'comma-separated regular expressions for interfaces to never announce on (default: as in MetalLB; "" for none)',
    type: 'names',
  },
  garpCount: {
    value: '<n>',
    description:
      'number of gratuitous ARP or NDP announcements after a failover (default: 5 for IPv4, 3 for IPv6)',
    type: 'count',
    min: 1,
  },
  garpInterval: {
    value: '<ms>',
    description: 'interval between gratuitous announcements (default: 1100)',
    type: 'count',
    min: 10,
  },
  garpRefresh: {
    value: '<ms>',
    description: 'repeat a gratuitous announcement at this interval while holding an IP (default: off)',
    type: 'count',
    min: 1000,
    zeroIsOff: true,
  },
  frameBudget: {
    value: '<n>',
    description:
      'most ARP and NDP frames per second and interface; 10 suits dynamic ARP inspection (default: 0, no limit)',
    type: 'count',
    min: 5,
    zeroIsOff: true,
  },
  probeAddresses: {
    description: 'after announcing an IP, probe for a device outside the cluster that also uses it',
    default: false,
  },
  vrrp: {
    value: '<first-last>',
    description:
      'share the IPs with keepalived or routers over VRRP, using these virtual router IDs (default: off)',
  },
  vrrpVersion: {
    value: '<2|3>',
    description:
      'initial VRRP version for IPv4; a node switches to the version that keepalived or a router uses',
    choices: ['2', '3'],
    default: '3',
  },
  bgpImport: {
    value: '<prefix>',
    description:
      'import the route to this prefix from BGP peers, for traffic from this host; 10.0.0.0/8+ includes more specific routes (repeatable)',
    type: 'many',
  },
  bgpImportTable: {
    value: '<n>',
    description: 'kernel routing table for imported routes (default: 7946)',
    type: 'count',
    min: 1,
  },
  bgpListen: {
    value: '<address[:port]>',
    description:
      'accept connections from all BGP peers at this address, by default on port 179 (default: only from passive peers)',
  },
} as const

/** For commands that announce. */
export const announcingFlags: typeof settingFlags & typeof announcerFlags = {
  ...settingFlags,
  ...announcerFlags,
}

/** Flags for health checks and failover hooks. */
export const healthFlags = {
  check: {
    value: '<[vip=]check>',
    description:
      'health check; IPs fail over while it fails: a URL (http, https, tcp), the absolute path of a command, or a .yaml file with probes; the prefix IP= or SERVICE= limits it to that VIP (repeatable)',
    type: 'many',
  },
  checkStrict: {
    description: 'while a --check fails, do not announce its IPs, even if no other node can',
    default: false,
  },
  checkPeriod: {
    value: '<ms>',
    description:
      'interval of --check; it fails after two consecutive errors, or two periods without a response',
    type: 'count',
    min: 50,
    default: 1000,
  },
  checkCert: {
    value: '<file>',
    description: 'client certificate for https health checks; status 401 then counts as a failure',
  },
  checkKey: {
    value: '<file>',
    description: 'private key for --check-cert (default: read from the certificate file)',
  },
  onMove: {
    value: '<url or command>',
    description:
      'hook to call for each IP that this node takes over: a URL (POST) or the absolute path of a command, with an optional prefix as for --check (repeatable)',
    type: 'many',
  },
  onRelease: {
    value: '<url or command>',
    description:
      'hook to call for each IP that this node releases, also at shutdown: a URL (POST) or the absolute path of a command (repeatable)',
    type: 'many',
  },
  hookRetries: {
    value: '<n>',
    description:
      'how often a failed hook is called again; 0 ignores its exit status (default: until it succeeds)',
    type: 'count',
  },
} as const

export type AnnouncingOptions = Options<typeof announcingFlags>
