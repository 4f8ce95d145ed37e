import type { Network, Stream } from '../../network.ts'
import type { MemoryHost } from '../memory-network/host.ts'
import type { MemoryStream } from '../memory-network/streams.ts'
import { withHeartbeats } from './heartbeats.ts'
import type { MemoryThread } from './thread.ts'

/** The open sockets of a process, which the kernel closes when the process exits. */
export class SocketTable {
  readonly #open = new Set<() => void>()
  #isClosed = false

  /** Returns a function that removes the socket again. */
  add(close: () => void): () => void {
    if (this.#isClosed) close()
    else this.#open.add(close)
    return () => void this.#open.delete(close)
  }

  closeAll(): void {
    this.#isClosed = true
    for (const close of this.#open) close()
  }
}

type Handler = (...values: never[]) => void

/** The network of a host as one thread uses it: all handlers and results wait while the thread is paused. */
export function threadNetwork(
  host: MemoryHost,
  sockets: SocketTable,
  loop: MemoryThread,
  native: MemoryThread,
): Network {
  /** Registers a socket, and makes the handler that its method `event` takes run in the thread. */
  function own<Socket extends AsyncDisposable>(socket: Socket, event?: keyof Socket): Socket {
    const dispose = socket[Symbol.asyncDispose].bind(socket)
    const remove = sockets.add(dispose)
    let isOpen = true
    socket[Symbol.asyncDispose] = () => {
      isOpen = false
      remove()
      return dispose()
    }
    if (event === undefined) return socket
    const subscribe = (socket[event] as (handle: Handler) => void).bind(socket)
    const method = event === 'receive' ? 'deliver' : 'enter'
    const inThread = (handle: Handler): void =>
      subscribe((...values) => loop[method](() => isOpen && handle(...values)))
    return Object.assign(socket, { [event]: inThread })
  }

  function ownStream(stream: Stream): Stream {
    ;(stream as MemoryStream).dispatch = loop.enter
    // The first listener is the host's. The others belong to the process, which must not run after its exit.
    const remove = sockets.add(() => {
      for (const listener of stream.listeners('close').slice(1)) stream.off('close', listener as () => void)
      stream.destroy()
    })
    return stream.once('close', remove)
  }

  return {
    isSimulated: true,
    datagrams: async (at, options) =>
      withHeartbeats(own(await host.datagrams(at, options)), { loop, native }),
    async listen(at) {
      const listener = own(await host.listen(at))
      const accept = listener.accept.bind(listener)
      listener.accept = handle =>
        accept(stream => {
          ownStream(stream)
          loop.enter(() => handle(stream))
        })
      return listener
    },
    connect: (to, options) =>
      new Promise((resolve, reject) => {
        host
          .connect(to, options)
          .then(ownStream)
          .then(
            stream => loop.enter(() => resolve(stream)),
            error => loop.enter(() => reject(error)),
          )
      }),
    frames: async (link, etherType, filter) => own(await host.frames(link, etherType, filter), 'receive'),
    icmp6: async (link, types) => own(await host.icmp6(link, types), 'receive'),
    links: async () => own(await host.links(), 'changed'),
    neighbours: () => host.neighbours(),
    gateways: family => host.gateways(family),
    connections: (remote, options) => host.connections(remote, options),
    closedConnections: async (port, handle) =>
      own(await host.closedConnections(port, connection => loop.enter(() => handle(connection)))),
    sourceAddress: to => host.sourceAddress(to),
    routeTable: table => host.routeTable(table),
  }
}
