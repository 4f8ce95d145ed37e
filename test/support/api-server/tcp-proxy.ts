import { type AddressInfo, connect, createServer, type Server, type Socket } from 'node:net'

/** The proxies' ends of stalled connections. */
const stalled = new Set<Socket>()

function stall(socket: Socket): void {
  stalled.add(socket)
  socket.unpipe().pause()
  socket.once('close', () => stalled.delete(socket))
}

/** Whether a proxy has stalled the connection of this client socket. */
export const isStalled = (client: Socket): boolean =>
  [...stalled].some(end => end.remotePort === client.localPort && end.localPort === client.remotePort)

/** A TCP proxy to a server whose connections a test can break or stall. */
export class TcpProxy implements AsyncDisposable {
  readonly #server: Server
  readonly #sockets = new Set<Socket>()
  #cut = false
  /** Number of upcoming connections to accept without forwarding. */
  #stalledCount = 0

  private constructor(server: Server) {
    this.#server = server
  }

  static async to(url: string): Promise<TcpProxy> {
    const { hostname, port } = new URL(url)
    const server = createServer()
    const proxy = new TcpProxy(server)
    server.on('connection', socket => {
      if (proxy.#cut) {
        socket.destroy()
        return
      }
      if (proxy.#stalledCount > 0) {
        proxy.#stalledCount--
        proxy.#sockets.add(socket.on('error', () => {}))
        stall(socket)
        return
      }
      const onward = connect(Number(port), hostname)
      for (const [from, into] of [
        [socket, onward],
        [onward, socket],
      ] as const) {
        proxy.#sockets.add(from)
        from.on('error', () => into.destroy())
        from.on('close', () => {
          proxy.#sockets.delete(from)
          into.destroy()
        })
        from.pipe(into)
      }
    })
    await new Promise<void>(resolve => server.listen(0, '127.0.0.1', resolve))
    return proxy
  }

  get url(): string {
    return `http://127.0.0.1:${(this.#server.address() as AddressInfo).port}`
  }

  /** Breaks every connection and rejects new connections until `restore()`. */
  cut(): void {
    this.#cut = true
    for (const socket of this.#sockets) socket.destroy()
  }

  /** Simulates the failure of one of several servers: open connections hang, and so do the next `more` connections. */
  stall(more = 0): void {
    this.#stalledCount = more
    for (const socket of this.#sockets) stall(socket)
  }

  restore(): void {
    this.#cut = false
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.cut()
    await new Promise<void>(resolve => this.#server.close(() => resolve()))
  }
}
