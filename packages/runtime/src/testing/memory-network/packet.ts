/** A frame, datagram or TCP segment on its way between two hosts. */
export interface Packet {
  /** Host names. */
  readonly from: string
  readonly to: string
  /** For UDP and TCP, the segment of the interface that has the destination address. */
  readonly segment?: string | undefined
  /** The destination port of a datagram, or the server's port of a TCP connection. */
  readonly port?: number | undefined
  /** The transport header, as a stateless firewall sees it. A TCP reply has the server's port as its source. */
  readonly transport?:
    | { readonly protocol: 'udp' | 'tcp'; readonly sourcePort: number; readonly destinationPort: number }
    | undefined
  /** The payload of a datagram. */
  readonly datagram?: Uint8Array | undefined
  /** The bytes of a raw Ethernet frame, such as ARP or NDP. */
  readonly frame?: Uint8Array | undefined
}

/** The fields of a packet besides its hosts. */
export type Headers = Omit<Packet, 'from' | 'to'>
