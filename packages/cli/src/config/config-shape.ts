import type { AnyPeerOptions } from '@carillon/speaker'
import type { BgpAnnouncing } from '@carillon/speaker/unstable'
import { flagFields, shapeOfFlag } from './flag-fields.ts'
import type { ObjectShape, Shape, TextForm } from './shape.ts'

/** An item of `addresses`. */
export interface AddressEntry {
  readonly address: string
  readonly layer2?: { readonly interfaces?: readonly string[] } | false
  readonly bgp?: BgpAnnouncing | boolean
  readonly nodes?: readonly string[]
  readonly preferredNodes?: readonly string[]
  readonly syncGroup?: string
  readonly onInterface?: boolean
  readonly lease?: boolean
  readonly healthCheck?: readonly string[]
  readonly strictHealthCheck?: boolean
  readonly trackInterfaces?: readonly string[]
  readonly onMove?: readonly string[]
  readonly onRelease?: readonly string[]
  readonly routes?: readonly {
    readonly to: string
    readonly via?: string
    readonly interface?: string
    readonly metric?: number
  }[]
}

/** A configuration file that has the right shape. The fields that stand for flags are omitted here. */
export interface ConfigDocument {
  readonly addresses?: readonly AddressEntry[]
  readonly quorum?: readonly string[]
  readonly quorumLeaseMs?: number
  readonly bgp?: {
    readonly asn?: number
    readonly peers?: readonly (AnyPeerOptions & { readonly passwordFile?: string })[]
  }
}

/** As in the library. */
export const defaultLeaseMs = 1500

const text = (description: string): Shape => ({ type: 'string', description })
const texts = (description: string, form?: TextForm): Shape => ({
  type: 'list',
  of: { type: 'string', form },
  description,
})
const flag = (description: string): Shape => ({ type: 'boolean', description })
const safeguard = (shape: Shape): Shape => ({ ...shape, isSafeguard: true })
const count = (description: string, min = 0, max = 2 ** 32 - 1): Shape => ({
  type: 'integer',
  min,
  max,
  description,
})

const route: Shape = {
  type: 'object',
  required: ['to'],
  aliases: { dev: 'interface', gateway: 'via', gw: 'via', destination: 'to' },
  fields: {
    to: text('a prefix of the same family as the VIP, or `default`'),
    via: text('the gateway'),
    interface: text("the outgoing interface (default: the VIP's interface, or that of the gateway)"),
    metric: count('the metric (default: 0 for IPv4, 1023 for IPv6)'),
  },
}

const entry: Shape = {
  type: 'object',
  required: ['address'],
  shorthand: 'address',
  aliases: {
    interface: 'layer2.interfaces',
    interfaces: 'layer2.interfaces',
    dev: 'layer2.interfaces',
    ip: 'address',
    prefer: 'preferredNodes',
    priority: 'preferredNodes',
    check: 'healthCheck',
    checks: 'healthCheck',
    trackScript: 'healthCheck',
    strict: 'strictHealthCheck',
    notifyMaster: 'onMove',
    notifyBackup: 'onRelease',
    virtualRoutes: 'routes',
  },
  fields: {
    address: text(
      'an IP, optionally with a prefix length and an interface, as in `192.0.2.1/24%eth0`; or `dhcp`, `dhcp:NAME` or `dhcp6`',
    ),
    layer2: {
      type: 'object',
      or: [false],
      description: '`false` disables ARP and NDP',
      fields: {
        interfaces: texts(
          "the interfaces to announce on (default: those in the VIP's subnet, or else all)",
          'word',
        ),
      },
    },
    bgp: {
      type: 'object',
      or: [false, true],
      description: '`false` disables BGP (default: announced to all of `bgp.peers`)',
      fields: {
        communities: texts('such as `65000:1`, `large:65000:1:2` or `no-export`'),
        localPref: count('LOCAL_PREF, for routers in the same AS'),
        asPathPrepend: count('how many extra times routers in another AS see the local AS', 1, 10),
        singleOwner: flag(
          'routers send all traffic to the [elected owner](../network/bgp.md#one-owner); needs `rankRoutes`',
        ),
        peers: texts('the routers, by name'),
      },
    },
    nodes: texts('the only hosts that may hold the VIP (default: all)', 'host'),
    preferredNodes: texts('host names, highest priority first', 'host'),
    syncGroup: text('VIPs with the same name here have one owner, and fail over together'),
    onInterface: flag(
      'the owner also has the VIP [on its interface](../hosts/configuration.md#a-vip-on-its-interface), for `masquerade` and for programs that bind to an interface',
    ),
    lease: safeguard(
      flag(
        'the owner needs a [lease](../hosts/leased-vip.md) from the `quorum`, so two hosts never serve the VIP; its checks are strict',
      ),
    ),
    healthCheck: texts('URLs, commands or probe files; the VIP fails over while one fails', 'target'),
    strictHealthCheck: flag(
      'a host whose check fails does not hold the VIP, even if no other host can (default: as at the top level)',
    ),
    trackInterfaces: texts('the VIP fails over while one of these interfaces has no carrier'),
    onMove: texts(
      'hooks that run when this host acquires the VIP; an anycast VIP has no owner, so they never run for it',
      'target',
    ),
    onRelease: texts('hooks that run when this host releases the VIP', 'target'),
    routes: {
      type: 'list',
      of: route,
      description: 'routes that the owner has, with the VIP as their source address',
    },
  },
}

const router: Shape = {
  type: 'object',
  required: ['asn'],
  aliases: { peerAddress: 'address', peerASN: 'asn' },
  fields: {
    address: text("the router's IP"),
    interface: text('in place of `address`: the link to an unnumbered router'),
    asn: {
      type: 'integer',
      min: 1,
      max: 2 ** 32 - 1,
      or: ['external', 'internal'],
      description: "the router's AS number, or whether it is in another AS than the host",
    },
    nodes: texts('the only hosts that have this peer (default: all)', 'host'),
    name: text('for `bgp.peers` of a VIP (default: derived from the address or interface)'),
    port: count('the TCP port (default: 179)', 1, 65_535),
    sourceAddress: text('the local IP of the session'),
    password: text('the TCP-MD5 key'),
    passwordFile: text('a file with that key; a new path needs a restart'),
    holdTimeSeconds: count('the hold time (default: 90)', 0, 65_535),
    ebgpMultiHop: flag('the router is in another AS and more than one hop away'),
    gracefulRestart: flag('the router keeps the routes while Carillon restarts'),
    dualStack: flag('the session carries IPv4 and IPv6 routes'),
    bfd: {
      type: 'object',
      or: [false, true],
      description: 'monitors the session with BFD; `true` uses the defaults',
      fields: {
        receiveInterval: count('in milliseconds'),
        transmitInterval: count('in milliseconds'),
        detectMultiplier: count('the number of lost packets that ends the session'),
        echoMode: flag('enables echo packets'),
        echoInterval: count('in milliseconds'),
        passiveMode: flag('waits for the router to start the session'),
        minimumTtl: count('for multihop sessions'),
      },
    },
  },
}

function withField(object: ObjectShape, [name = '', ...rest]: readonly string[], shape: Shape): ObjectShape {
  const inner = (object.fields[name] ?? { type: 'object', fields: {} }) as ObjectShape
  return {
    ...object,
    fields: { ...object.fields, [name]: rest.length === 0 ? shape : withField(inner, rest, shape) },
  }
}

const ownFields: ObjectShape = {
  type: 'object',
  aliases: {
    ...Object.fromEntries(flagFields.filter(([key, path]) => key !== path && key !== 'vrrp')),
    address: 'addresses',
    vips: 'addresses',
    virtualIpaddress: 'addresses',
    hosts: 'peers',
    voters: 'quorum',
    unicastPeer: 'peers',
    nopreempt: 'sticky',
    checks: 'healthCheck',
  },
  fields: {
    addresses: {
      type: 'list',
      of: entry,
      // A host whose last VIP is commented out is no witness.
      mayBeBlank: true,
      description: 'the VIPs; text stands for an entry with only `address`',
    },
    quorum: texts('the names of the hosts that vote on leases; a lease needs a majority', 'host'),
    quorumLeaseMs: {
      ...count('how long a vote lasts, and so the time of a failover', 100, 3_600_000),
      default: defaultLeaseMs,
    },
    bgp: {
      type: 'object',
      aliases: { myASN: 'asn', neighbors: 'peers', routers: 'peers' },
      fields: {
        asn: count('the local AS number', 1),
        peers: { type: 'list', of: router, description: 'the routers' },
      },
    },
  },
}

/** The configuration file of `carillon run`. */
export const configShape: ObjectShape = flagFields.reduce((object, [key, path]) => {
  const shape = shapeOfFlag(key)
  return withField(object, path.split('.'), key === 'gossipKeyFile' ? safeguard(shape) : shape)
}, ownFields)
