import { Socket } from 'node:net'
import type { Endpoint, Stream } from '@carillon/runtime'

/** A `node:net` Socket with its endpoints. It stays half open until both sides have ended. */
export type SystemStream = Socket & Stream

/** Wraps the descriptor of a connected TCP socket, which the Socket then owns. */
export function streamOf(fd: number, local: Endpoint, remote: Endpoint): SystemStream {
  return withEndpoints(new Socket({ fd, readable: true, writable: true, allowHalfOpen: true }), local, remote)
}

/** Adds the endpoints to a Socket and disables Nagle's algorithm, since messages are written in one piece. */
export function withEndpoints(socket: Socket, local: Endpoint, remote: Endpoint): SystemStream {
  socket.setNoDelay(true)
  return Object.assign(socket, { local, remote })
}

/** Passes on a socket of a server with `pauseOnConnect`. If `handle` pauses it, its data waits in the kernel, not in this process. */
export function offer(stream: SystemStream, handle: (stream: Stream) => void): void {
  // As on a new socket, a `data` listener starts the flow.
  Object.assign(stream, { readableFlowing: null })
  handle(stream)
  if (stream.readableFlowing !== false) stream.read(0)
}
