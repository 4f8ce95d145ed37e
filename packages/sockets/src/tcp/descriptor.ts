import type { Socket } from 'node:net'
import { check, type ErrorContext } from '../failure.ts'
import { native } from '../native.ts'

/** The file descriptor of a Socket, or -1 if it is closed. Node has no public access to it. */
export function descriptorOf(socket: Socket): number {
  const { _handle: handle } = socket as unknown as { readonly _handle: { readonly fd: number } | null }
  return handle?.fd ?? -1
}

/**
 * Extracts the file descriptor from a Socket, so that another thread can continue with `new Socket({ fd })`.
 * Destroys the Socket but keeps the connection open. Throws if the Socket is already closed.
 */
export function takeDescriptor(socket: Socket): number {
  const own = new (native().Socket)()
  const context: ErrorContext = { operation: 'a connection for another thread' }
  check(own.adopt(descriptorOf(socket)), 'dup', context)
  socket.destroy()
  return own.detach()
}
