import type { ProfileName } from '@carillon/gossip'
import type { Options } from './flag.ts'
import {
  announcingFlags,
  gossipProfiles,
  healthFlags,
  lbClassFlag,
  logFlags,
  manifestsFlag,
  passwordFlag,
  pathFlags,
} from './shared.ts'

const ownFlags = {
  config: {
    value: '<file>',
    description:
      'configuration file, which may also be the only path; SIGHUP reloads it; flags override its fields; after a leading "-", the file may be missing',
    env: 'CARILLON_CONFIG',
    needsNoManifests: true,
  },
  printConfig: {
    description: 'print the configuration file that equals these flags, and exit',
    default: false,
  },
  node: { value: '<name>', description: 'name of this node (default: the host name)', type: 'name' },
  http: {
    value: '<address:port>',
    description: 'listen address for status, metrics and the dashboard; "off" disables it',
    default: '127.0.0.1:7472',
  },
  accept: {
    value: '<how>',
    description:
      'how this host accepts traffic for its VIPs: "local" adds them to lo while it holds them; "forward" forwards connections to the endpoints in the manifests with nftables; "none" leaves that to you (default: local)',
    choices: ['local', 'forward', 'none'],
    env: 'CARILLON_ACCEPT',
  },
  cleanUp: {
    description: 'remove what --accept or --address left on this host after the process was killed, and exit',
    default: false,
    needsNoManifests: true,
  },
  address: {
    value: '<address>',
    description:
      'virtual IP to share between the hosts, or "dhcp" ("dhcp:web" with a name, "dhcp6" for IPv6) to lease one; needs no manifests; added to lo on the active host, as with --accept local; "%eth0" after an IP sets its interface (repeatable)',
    type: 'many',
    needsNoManifests: true,
  },
  interface: {
    value: '<name>',
    description:
      'announce --address only on this interface (repeatable; default: those in its subnet, or else all)',
    type: 'many',
  },
  prefer: {
    value: '<address=host>',
    description:
      'preferred host for a VIP, such as 192.168.1.240=node-a, or several hosts in order; must be the same on all hosts (repeatable)',
    type: 'many',
  },
  syncGroup: {
    value: '<addresses>',
    description:
      'comma-separated VIPs that always have the same owner and fail over together; must be the same on all hosts (repeatable)',
    type: 'many',
  },
  hooksPerGroup: {
    description: 'call --on-move and --on-release once for each sync group, instead of for each of its VIPs',
  },
  trackInterface: {
    value: '<name>',
    description: 'fail over while this interface is down or has no carrier (repeatable)',
    type: 'many',
  },
  printManifests: { description: 'print the manifests that --address generates, and exit', default: false },
  checkPorts: {
    value: '<on|off>',
    description:
      "with --accept local: fail over while nothing listens on a Service's ports; with forward: skip endpoints that accept no connections",
    choices: ['on', 'off'],
    default: 'on',
  },
  gossipBind: {
    value: '<address[:port]>',
    description: 'gossip listen address (UDP and TCP)',
    default: '0.0.0.0:7946',
  },
  gossipAdvertise: {
    value: '<address[:port]>',
    description: 'gossip address to advertise to other nodes (default: detected)',
  },
  gossipJoin: {
    value: '<address[:port]>',
    description:
      'another host to join (repeatable); a host without manifests or --address is a witness: it takes part in failure detection but never holds a VIP',
    type: 'many',
    needsNoManifests: true,
  },
  gossipKeyFile: {
    value: '<file>',
    description:
      "file with the gossip encryption key, the same on all hosts; compatible with MetalLB's secret",
  },
  gossipLabel: { value: '<text>', description: 'accept gossip only from nodes with the same label' },
  gossipConfig: {
    value: '<file>',
    description: "gossip settings in the format of MetalLB's memberlist/config.json, instead of a profile",
  },
  gossipProfile: {
    value: '<profile>',
    description: 'timing profile for failure detection',
    choices: gossipProfiles as readonly ProfileName[],
    default: 'fast',
  },
} as const

type RunFlags = typeof announcingFlags &
  typeof pathFlags &
  typeof manifestsFlag &
  typeof ownFlags &
  typeof lbClassFlag &
  typeof healthFlags &
  typeof passwordFlag &
  typeof logFlags

export const runFlags: RunFlags = {
  ...announcingFlags,
  ...pathFlags,
  ...manifestsFlag,
  ...ownFlags,
  ...lbClassFlag,
  ...healthFlags,
  ...passwordFlag,
  ...logFlags,
}

export type RunOptions = Options<RunFlags>
