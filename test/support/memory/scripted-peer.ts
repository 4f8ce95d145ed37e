import {
  type Alive,
  decodePacket,
  encodeMessage,
  encodePacket,
  encodeStream,
  NO_BYTES,
  type NodeEntry,
  nodeStates,
  type PacketMessage,
  type Ping,
  type StreamMessage,
  StreamReader,
} from '@carillon/gossip/wire'
import type { Network } from '@carillon/runtime'
import { type Cluster, clusterTest, type Node, type NodeOptions } from './cluster.ts'

type Socket = Awaited<ReturnType<Network['datagrams']>>
type MessageOf<Type> = Extract<PacketMessage, { type: Type }>

const port = 7946
const nodeEndpoint = { address: '10.0.0.1', port }

/** A memberlist peer of a cluster's first node. The peer answers pings, but never probes, relays or refutes. */
export class ScriptedPeer {
  readonly name: string
  readonly addr: Uint8Array
  readonly packets: Uint8Array[] = []
  readonly streamRequests: StreamMessage[] = []
  acksOverUdp = true
  sendsNacks = true
  /** The response to a TCP ping. Undefined closes the stream. */
  tcpResponse = (seqNo: number): PacketMessage | undefined => ({ type: 'ack', seqNo, payload: NO_BYTES })
  readonly #cluster: Cluster
  readonly #host: Network
  readonly #socket: Socket

  private constructor(cluster: Cluster, number: number, host: Network, socket: Socket) {
    this.name = `peer-${number}`
    this.addr = Uint8Array.of(10, 0, 1, number)
    this.#cluster = cluster
    this.#host = host
    this.#socket = socket
    socket.receive((_from, packet) => this.#onPacket(Uint8Array.from(packet)))
  }

  /** Starts `peer-<number>` at `10.0.1.<number>`, as a non-member. */
  static async open(cluster: Cluster, number: number): Promise<ScriptedPeer> {
    const endpoint = { address: `10.0.1.${number}`, port }
    const host = cluster.network.host(`peer-${number}`, endpoint.address)
    const peer = new ScriptedPeer(cluster, number, host, await host.datagrams(endpoint))
    const listener = await host.listen(endpoint)
    listener.accept(stream => {
      const reader = new StreamReader('acceptor')
      stream
        .on('error', () => {})
        .on('data', (bytes: Uint8Array) => {
          const result = reader.push(bytes)
          if (!result || !('message' in result)) return
          peer.streamRequests.push(result.message)
          const response = result.message.type === 'ping' && peer.tcpResponse(result.message.seqNo)
          if (response) stream.end(encodeMessage(response))
          else stream.destroy()
        })
    })
    return peer
  }

  #onPacket(packet: Uint8Array): void {
    this.packets.push(packet)
    for (const message of decodePacket(packet).messages) {
      if (message.type === 'ping' && this.acksOverUdp)
        this.send({ type: 'ack', seqNo: message.seqNo, payload: NO_BYTES })
      if (message.type === 'indirectPing' && message.nack && this.sendsNacks)
        this.send({ type: 'nack', seqNo: message.seqNo })
    }
  }

  /** Stops all responses. The peer still records packets. */
  fail(): void {
    this.acksOverUdp = this.sendsNacks = false
    this.tcpResponse = () => undefined
  }

  /** The received UDP messages of a type, optionally only about the member `node`. */
  received<Type extends PacketMessage['type']>(type: Type, node?: string): MessageOf<Type>[] {
    return this.packets
      .flatMap(packet => decodePacket(packet).messages)
      .filter(message => node === undefined || ('node' in message && message.node === node))
      .filter((message): message is MessageOf<Type> => message.type === type)
  }

  /** Sends the messages in one packet. */
  send(...messages: readonly PacketMessage[]): void {
    this.sendPacket(encodePacket(messages.map(message => encodeMessage(message))))
  }

  sendPacket(packet: Uint8Array): void {
    this.#socket.send(nodeEndpoint, packet)
  }

  /** Writes to a new stream, and returns the state of the stream 50 ms later. */
  async request(bytes: Uint8Array): Promise<{ response?: StreamMessage; isClosed: boolean }> {
    const state: { response?: StreamMessage; isClosed: boolean } = { isClosed: false }
    const reader = new StreamReader('dialer')
    const [stream] = await Promise.all([this.#host.connect(nodeEndpoint), this.#cluster.run(5)])
    for (const event of ['end', 'error', 'close'])
      stream.on(event, () => {
        state.isClosed = true
      })
    stream.on('data', (chunk: Uint8Array) => {
      const result = reader.push(chunk)
      if (result && 'message' in result) state.response = result.message
    })
    stream.write(bytes)
    await this.#cluster.run(50)
    return state
  }

  /** Sends a member table, and returns the node's response. */
  async pushPull(...nodes: readonly NodeEntry[]): Promise<StreamMessage | undefined> {
    const table = encodeStream('dialer', { type: 'pushPull', join: false, nodes, userState: NO_BYTES })
    return (await this.request(table)).response
  }

  /** This peer's alive message. */
  alive(incarnation: number, vsn: readonly number[] = [1, 5, 2, 0, 0, 0]): Alive {
    return {
      type: 'alive',
      incarnation,
      node: this.name,
      addr: this.addr,
      port,
      meta: NO_BYTES,
      vsn: Uint8Array.from(vsn),
    }
  }

  /** This peer's entry in a member table. */
  entry(state: keyof typeof nodeStates, incarnation: number, vsn?: readonly number[]): NodeEntry {
    return { ...this.alive(incarnation, vsn), name: this.name, state: nodeStates[state] }
  }

  /** A ping from this peer. */
  ping(node: string, seqNo: number): Ping {
    return { type: 'ping', seqNo, node, sourceAddr: this.addr, sourcePort: port, sourceNode: this.name }
  }
}

/** A real member named `node`, and three scripted members at incarnation 1. */
export interface ScriptedCluster {
  readonly cluster: Cluster
  readonly node: Node
  readonly peers: readonly [ScriptedPeer, ScriptedPeer, ScriptedPeer]
  /** The node's events since the test began, as `type member`. */
  readonly events: () => string[]
  /** The messages about `member` that any peer has received since the test began. */
  readonly sent: <Type extends PacketMessage['type']>(type: Type, member: string) => MessageOf<Type>[]
}

/** Defines a test for the given profile, or else for `lan` and `fast`. The body starts after the gossip about the joins. */
export function scriptedTest(
  title: string,
  options: NodeOptions,
  body: (scripted: ScriptedCluster) => Promise<void>,
): void {
  for (const profile of options.profile ? [options.profile] : (['lan', 'fast'] as const))
    clusterTest(`${profile}: ${title}`, { ...options, profile }, async cluster => {
      const node = await cluster.add('node')
      const open = (number: number): Promise<ScriptedPeer> => ScriptedPeer.open(cluster, number)
      const peers = await Promise.all([open(1), open(2), open(3)])
      for (const peer of peers) peer.send(peer.alive(1))
      await cluster.run(3000, 100)
      cluster.clearEvents()
      for (const peer of peers) peer.packets.length = peer.streamRequests.length = 0
      await body({
        cluster,
        node,
        peers,
        events: () => node.events.map(({ type, member }) => `${type} ${member}`),
        sent: (type, member) => peers.flatMap(peer => peer.received(type, member)),
      })
    })
}
