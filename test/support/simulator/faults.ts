import type { Packet } from '@carillon/core/testing'
import type { Datagrams } from '@carillon/runtime'
import type { Cluster, ClusterNode } from './cluster.ts'
import { type Fault, nameOf, segmentsOf } from './scenario.ts'
import { gossipPort } from './site/programs.ts'
import { segments } from './site/site.ts'

/** Ends a fault. */
type End = (() => void) | undefined

/** How long `blockedPort` takes the carrier away, and how long `replay` records before it kills the process. */
export const leadMs = 400

const all =
  (...ends: readonly End[]) =>
  (): void => {
    for (const end of ends) end?.()
  }

/** Starts a fault, and returns the function that ends it. */
export function inject(
  cluster: Cluster,
  { kind, isRestart = false, isPartial, node: number, other = 0, level = 0, segment, protocol }: Fault,
): End {
  const { network, clock } = cluster.site
  const node = cluster.node(nameOf(number))
  const { name, machine, process } = node
  const links = segmentsOf(cluster.scenario).flatMap(each =>
    (segment ?? each) === each ? segments[each].link : [],
  )
  const cut = (affects: (packet: Packet) => boolean): End => network.impair({ cut: true }, affects)
  const involves = ({ from, to }: Packet): boolean => from === name || to === name
  const isInPair = (host: string): boolean => host === name || host === nameOf(other)
  const isToGossipPort = ({ transport }: Packet): boolean =>
    transport?.destinationPort === gossipPort && transport.protocol === (protocol ?? transport.protocol)
  const isClient = (host: string): boolean =>
    [cluster.client, cluster.prober].some(({ machine }) => machine.name === host)
  const unplug = (): (() => void) => all(...links.map(link => machine.unplug(link)))
  const isolate = (): End => all(...links.map(link => machine.isolate(link)))
  const down = (how: 'kill' | 'stop'): End => {
    if (how === 'kill') node.kill()
    else void node.stop({ restart: isRestart })
    return node.inhibit()
  }
  const count = (input: 'unhealthy' | 'unanswered' | 'drained'): End => {
    node[input]++
    return () => node[input]--
  }
  const whileStored = (input: 'unlisted' | 'stale'): End => {
    node[input]++
    publish(cluster)
    return () => {
      node[input]--
      publish(cluster)
    }
  }
  const faults: Record<Fault['kind'], () => End> = {
    // A power failure, SIGKILL, SIGTERM, SIGSTOP, and a paused virtual machine.
    crash() {
      node.crashedAt = clock.now()
      node.interfaceVips = undefined
      return all(machine.crash(), down('kill'))
    },
    kill: () => down('kill'),
    stop: () => down('stop'),
    pause: () => process?.pause(),
    freeze: () => all(machine.freeze(), node.inhibit()),
    blockMainThread: () => process?.mainThread.pause(),
    blockNetworkThread: () => process?.networkThread.pause(),
    overload: () => process?.mainThread.starve(level),
    unplug,
    // The link bounces, and spanning tree then blocks the port.
    blockedPort() {
      const plug = unplug()
      clock.after(leadMs, plug)
      return all(isolate(), plug)
    },
    // The switch port drops frames, while the link stays up.
    isolate,
    dropInbound: () => cut(({ to }) => to === name),
    dropOutbound: () => cut(({ from }) => from === name),
    blockGossip: () => cut(packet => packet.port === gossipPort && involves(packet)),
    blockInboundGossip: () => cut(({ port, to }) => port === gossipPort && to === name),
    // A stateless firewall rule for the destination port. TCP connections in the other direction still work.
    closeInboundPort: () => cut(packet => packet.to === name && isToGossipPort(packet)),
    closeOutboundPort: () => cut(packet => packet.from === name && isToGossipPort(packet)),
    // Two nodes lose only each other, or everything else.
    cutPath: () => cut(({ from, to }) => isInPair(from) && isInPair(to)),
    cutOneWay: () => cut(({ from, to }) => from === name && to === nameOf(other)),
    partition: () => cut(({ from, to }) => isInPair(from) !== isInPair(to)),
    // The uplink of the nodes' switch fails.
    cutClients: () => cut(({ from, to }) => isClient(from) !== isClient(to)),
    switchOutage: () => cut(() => true),
    loss: () => network.impair({ loss: level }, involves),
    delay: () => network.impair({ delayMs: level / 2, jitterMs: level }, involves),
    replay: () => replay(cluster, node),
    edit() {
      const nodes = isPartial ? [node] : cluster.nodes
      edit(cluster, nodes, number, 1)
      return () => edit(cluster, nodes, number, -1)
    },
    // The node's last Pod ends.
    unlisted: () => whileStored('unlisted'),
    // The node's watch hangs.
    staleList: () => whileStored('stale'),
    // The store is restored from a backup, and this node restarts. The others see the lower revision with the next change.
    restore() {
      cluster.store = { ...cluster.store, revision: cluster.store.revision - 1000 }
      if (node.stale === 0) node.list = cluster.store
      return down('stop')
    },
    unhealthy: () => count('unhealthy'),
    // Patroni restarts. Its first answers are 503.
    unanswered() {
      const answer = count('unanswered')
      return () => {
        answer?.()
        if (level > 0) clock.after(level, all(count('unhealthy')))
      }
    },
    drain() {
      const notify = (): void => {
        if (cluster.scenario.embedded) node.process?.mainThread.enter(() => node.instance?.followDrain?.())
      }
      const undrain = count('drained')
      notify()
      return all(undrain, notify)
    },
    shutSession: () => cluster.router.shutDown(node.nextHop),
    providerError() {
      const { provider } = cluster
      if (!provider) return undefined
      provider.errors++
      return () => provider.errors--
    },
  }
  return faults[kind]()
}

/** Adds or removes a VIP, at another time on each node. */
function edit({ site }: Cluster, nodes: readonly ClusterNode[], first: number, change: number): void {
  for (const [i, node] of nodes.entries())
    site.clock.after(400 * ((i + first) % nodes.length), () => {
      node.edited += change
      node.process?.mainThread.enter(() => node.instance?.configure())
    })
}

/** Stores the next revision. The nodes read it 30 ms apart, unless their watch hangs. */
function publish(cluster: Cluster): void {
  const { nodes, site, store } = cluster
  const listed = nodes.filter(({ unlisted }) => unlisted === 0)
  cluster.store = { revision: store.revision + 1, nodes: listed.map(({ name }) => name) }
  for (const [i, node] of nodes.entries())
    site.clock.after(30 * i, () => {
      if (node.stale > 0) return
      node.list = cluster.store
      node.process?.mainThread.enter(() => node.instance?.configure())
    })
}

/** Kills the process, while copies of its heartbeat, the shortest of its datagrams, keep arriving from its address. */
function replay({ nodes, site: { network, clock } }: Cluster, node: ClusterNode): End {
  let heartbeat: Uint8Array | undefined
  let socket: Datagrams | undefined
  let restart: End
  const stopRecording = network.impair({}, ({ from, datagram }) => {
    if (from === node.name && datagram && datagram.length < (heartbeat?.length ?? 1500)) heartbeat = datagram
    return false
  })
  const repeat = (): void => {
    for (const { address } of nodes) if (heartbeat) socket?.send({ address, port: gossipPort }, heartbeat)
    cancel = clock.after(100, repeat)
  }
  let cancel = clock.after(leadMs, async () => {
    stopRecording()
    node.kill()
    restart = node.inhibit()
    // Another replay may have the port.
    socket = await node.machine.host
      .datagrams({ address: node.address, port: gossipPort })
      .catch(() => undefined)
    repeat()
  })
  return () => all(stopRecording, cancel, () => socket?.[Symbol.asyncDispose](), restart)()
}
