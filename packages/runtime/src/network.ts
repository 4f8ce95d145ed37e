import type { Duplex } from 'node:stream'
import type { Family } from './address.ts'

/** An IP address (literal, canonical) and a port. */
export interface Endpoint {
  readonly address: string
  readonly port: number
}

/** Socket options that Node lacks. A network throws `NETWORK_UNSUPPORTED` for an option that it does not support. */
export interface SocketOptions {
  /** Bind to this interface or VRF device (SO_BINDTODEVICE). */
  readonly device?: string
  /** TTL or hop limit of sent packets. */
  readonly ttl?: number
  /** Drop packets with a lower TTL or hop limit (RFC 5082). */
  readonly minimumTtl?: number
  /** Mark packets as network control (DSCP CS6, RFC 4594 section 3.1), so that they do not queue behind data. */
  readonly networkControl?: boolean
}

/** TCP-MD5 (RFC 2385): segments from and to `address` are signed with `key`. */
export interface Md5Key {
  readonly address: string
  readonly prefixLength?: number
  readonly key: string
}

/** Periodic heartbeats that a socket sends and monitors natively. Times are in milliseconds. */
export interface Heartbeats {
  readonly intervalMs: number
  /** Time until the first is due. */
  readonly dueMs: number
  readonly bytes: Uint8Array
  /** The destinations, used in round-robin order. */
  readonly to: readonly Endpoint[]
  /** The expected senders, each with its heartbeat payload and the time since its last heartbeat. */
  readonly from: readonly { readonly at: Endpoint; readonly bytes: Uint8Array; readonly heardMs: number }[]
  /** The heartbeats end when any sender is silent for this long. */
  readonly silenceMs: number
  /** The heartbeats end when a wake-up is later than this, which means that the process was paused. */
  readonly lateMs: number
}

/** Heartbeat statistics. Times are in milliseconds before now. */
export interface HeartbeatsSeen {
  /** The last wake-up that was on time. */
  readonly ranMs: number
  /** When the next heartbeat is due. Negative if that is in the future. */
  readonly dueMs: number
  /** By how much the last wake-up was late. */
  readonly lateMs: number
  /** Datagrams that were sent. */
  readonly sent: number
  /** In the order of `from`. */
  readonly heard: readonly { readonly ms: number; readonly count: number }[]
}

/** A handle for running heartbeats. */
export interface RunningHeartbeats {
  seen(): HeartbeatsSeen
  stop(): void
}

/** A UDP socket, for gossip and BFD. Handlers of `receive` get a view that is only valid during the call. */
export interface Datagrams extends AsyncDisposable {
  readonly local: Endpoint
  /** Never throws for network errors; unsent datagrams count as lost. */
  send(to: Endpoint, bytes: Uint8Array): void
  receive(handle: (from: Endpoint, bytes: Uint8Array, info: { readonly ttl?: number }) => void): void
  /**
   * Sends heartbeats and counts incoming heartbeats without waking JavaScript; `receive` does not see them.
   * Calls `ended` when they end. Absent, or returns undefined, if the socket does not support this.
   */
  heartbeats?(heartbeats: Heartbeats, ended: () => void): RunningHeartbeats | undefined
}

/** A listening TCP socket. */
export interface Streams extends AsyncDisposable {
  readonly local: Endpoint
  accept(handle: (stream: Stream) => void): void
  /** Replaces the keys that connections must be signed with. */
  setMd5Keys?(keys: readonly Md5Key[]): void
}

/** A connected TCP stream: a `node:net` Socket, or a pair in memory. */
export interface Stream extends Duplex {
  readonly local: Endpoint
  readonly remote: Endpoint
  /** Overrides the TTL and minimum TTL that an accepted stream inherited from its listener. */
  limitTtl?(options: Pick<SocketOptions, 'ttl' | 'minimumTtl'>): void
  /** How often the oldest unacknowledged segment has been retransmitted; 0 if there is none. Never throws. */
  retransmissions?(): number
  /** @internal Whether the other end has acknowledged every segment that was sent. Never throws. */
  isAcknowledged?(): boolean
}

/** One instruction of a classic BPF program (`struct sock_filter`). */
export interface BpfInstruction {
  readonly code: number
  readonly jt: number
  readonly jf: number
  readonly k: number
}

/** Raw frames of one EtherType on one interface, excluding outgoing frames and frames of its VLANs. */
export interface Frames extends AsyncDisposable {
  /** Sends a whole Ethernet frame. Never throws for network errors; unsent frames are counted. */
  send(frame: Uint8Array): void
  /** Each call gets one frame; the view is only valid during the call. */
  receive(handle: (frame: Uint8Array) => void): void
  /** Frames for which the program returns 0 are dropped. Replaces an earlier program atomically. */
  setFilter(program: readonly BpfInstruction[]): void
  /** Has the interface receive frames to this multicast MAC address, too, while the socket is open. */
  joinGroup?(mac: Uint8Array): void
  /**
   * Also receives frames for this unicast MAC address, while the socket is open. An
   * interface without a unicast filter is in promiscuous mode meanwhile.
   */
  acceptUnicast?(mac: Uint8Array): void
  /** Called once when the socket has failed (interface removed); the owner then opens another. */
  closed(handle: (error: Error) => void): void
  readonly stats: {
    readonly received: number
    readonly sent: number
    readonly sendErrors: number
    readonly dropped: number
  }
}

/** ICMPv6 messages on one interface. Messages with a hop limit other than 255 are dropped; sent ones have 255. */
export interface Icmp6 extends AsyncDisposable {
  send(to: string, message: Uint8Array): void
  receive(handle: (from: string, message: Uint8Array) => void): void
  /** Joins a multicast group on the interface, with a count of its users; MLD reports it to the switch. */
  join(group: string): void
  leave(group: string): void
}

/** A network interface of the kernel. */
export interface Link {
  readonly index: number
  readonly name: string
  /** 6 bytes on Ethernet; empty for interfaces without a MAC address. */
  readonly mac: Uint8Array
  readonly mtu: number
  /** Administratively up (IFF_UP). */
  readonly up: boolean
  /** Has carrier (IFF_LOWER_UP). */
  readonly carrier: boolean
  readonly broadcast: boolean
  readonly loopback: boolean
  /** IFF_NOARP */
  readonly noArp: boolean
  /** Index of the bridge, bond or VRF that this interface belongs to. */
  readonly master?: number
  /** The type of `master`, as in `ip link`: `bridge`, `bond`, `vrf`. */
  readonly masterKind?: string
  /** Index of the lower interface of a macvlan, ipvlan, macvtap or ipvtap, if both are in one network namespace. */
  readonly parent?: number
  /** How often the kernel has asked for gratuitous announcements, as after the failover of a bond. */
  readonly notifyPeers?: number
  readonly addresses: readonly LinkAddress[]
}

/** An address of an interface. */
export interface LinkAddress {
  readonly address: string
  readonly prefixLength: number
  readonly scope: 'global' | 'link' | 'host' | 'site'
  /** False during duplicate address detection, or after it failed (IFA_F_TENTATIVE, IFA_F_DADFAILED). */
  readonly usable: boolean
  /** Set for a short-lived address: temporary (RFC 8981) or deprecated (RFC 4862). */
  readonly transient?: true
  /** Set on an IPv6 address with a finite lifetime, as from SLAAC or DHCPv6 (no IFA_F_PERMANENT). */
  readonly dynamic?: true
}

/** The host's interfaces, updated by netlink. */
export interface Links extends AsyncDisposable {
  /** The present interfaces; a new array after each change. */
  current(): readonly Link[]
  changed(handle: (links: readonly Link[]) => void): void
  /** Name of the interface with the default route; undefined without one. */
  defaultLink?(family: Family): string | undefined
}

/** An entry of the kernel's neighbour table, from ARP or NDP. */
export interface Neighbour {
  /** Index of its interface. */
  readonly link: number
  readonly address: string
  /** As in `ip neighbour`, in lower case: `incomplete` has not answered yet, `failed` never answered. */
  readonly state: NeighbourState
  /** `02:00:00:00:00:01`; absent while the neighbour is unresolved. */
  readonly mac?: string
}

/** The states of RFC 4861 section 7.3.2, plus Linux-specific states. */
export type NeighbourState =
  'none' | 'incomplete' | 'reachable' | 'stale' | 'delay' | 'probe' | 'failed' | 'noarp' | 'permanent'

/** An established TCP connection of this host. */
export interface Connection {
  readonly local: Endpoint
  readonly remote: Endpoint
}

/** A TCP connection of this host that has ended. */
export interface ClosedConnection extends Connection {
  /** How many bytes the other side has acknowledged; one or two more than were written. */
  readonly sent: number
}

/** A gateway of a route, and the index of the interface that it is on. */
export interface HostRouteHop {
  readonly address: string
  readonly link: number
}

/** A route of this host. Several next hops form an ECMP route. */
export interface HostRoute {
  readonly prefix: string
  readonly nextHops: readonly HostRouteHop[]
}

/** A kernel routing table. It applies to destinations that only the default route of the main table matches. */
export interface RouteTable extends AsyncDisposable {
  /** Replaces all routes, including routes left by an earlier process. */
  set(routes: readonly HostRoute[]): Promise<void>
  /** Restores the entries that other programs removed. Resolves to their number. */
  renew?(): Promise<number>
}

/** All network access. `carillon/sockets` has the system implementation; `MemoryNetwork` is for tests. */
export interface Network {
  /**
   * URL of a module whose `systemNetwork` export returns this network. If set, time-critical protocols run in
   * the network worker thread, where other work cannot delay them. Otherwise they run in the calling thread.
   */
  readonly threadModule?: string
  /** True if no real host can reach this network, so that gossip on it needs no key. */
  readonly isSimulated?: boolean
  /** `reuse`: share the port with other sockets of the same user that set it too (SO_REUSEPORT). */
  datagrams(at: Endpoint, options?: SocketOptions & { readonly reuse?: boolean }): Promise<Datagrams>
  listen(at: Endpoint, options?: SocketOptions & { readonly md5?: readonly Md5Key[] }): Promise<Streams>
  connect(
    to: Endpoint,
    options?: SocketOptions & {
      readonly from?: Partial<Endpoint>
      readonly md5?: Md5Key
      readonly timeoutMs?: number
    },
  ): Promise<Stream>
  /** `filter`: active before the first frame is delivered. */
  frames(link: number, etherType: number, filter?: readonly BpfInstruction[]): Promise<Frames>
  /** `types`: the ICMPv6 types to receive. */
  icmp6(link: number, types: readonly number[]): Promise<Icmp6>
  links(): Promise<Links>
  /** The present neighbour table of the kernel, of both address families. */
  neighbours?(): Promise<readonly Neighbour[]>
  /** The gateways of the default routes, each with the name of its interface. Never throws. */
  gateways?(family: 4 | 6): readonly { readonly link: string; readonly address: string }[]
  /** Whether the named interface acts as an IPv6 router. Never throws. */
  forwardsIpv6?(link: string): boolean
  /**
   * The established TCP connections between any process of this host and `remote`. `all` includes connections
   * that are opening or closing.
   */
  connections?(remote: string, options?: { readonly all?: boolean }): Promise<readonly Connection[]>
  /** Calls `handle` with each TCP connection to a remote port that ends, whichever program had it. */
  closedConnections?(port: number, handle: (connection: ClosedConnection) => void): Promise<AsyncDisposable>
  /** The source address that this host would use for `to`. Rejects if there is no route. `device` is as in `SocketOptions`. */
  sourceAddress?(to: string, options?: Pick<SocketOptions, 'device'>): Promise<string>
  /** Opens the table of this number, which nothing else may use. Closing it removes its routes. */
  routeTable?(table: number): Promise<RouteTable>
}
