// Accepts the connections of an HTTP server in the network thread. Loaded by `listenInThread`.
import { once } from 'node:events'
import { type AddressInfo, createServer, type Server, type Socket } from 'node:net'
import type { MessagePort } from 'node:worker_threads'
import { Channel } from '@carillon/runtime/unstable'
import { takeDescriptor } from '@carillon/sockets'
import type { ListenerProcedures, MainThreadProcedures } from './procedures.ts'
import { Watchdog } from './watchdog.ts'

/** Time to wait for a request before handing the connection to the main thread, in milliseconds. */
const requestTimeoutMs = 1000
/** With this many connections waiting for a request, new connections are handed over immediately. */
const maxWaiting = 32

const requestLine = /(?<method>GET|HEAD) \/healthz(?:\?\S*)? HTTP\/1\.[01]\r\n/
/** A well-formed header (RFC 9110 section 5). */
const header = /[\w!#$%&'*+.^`|~-]+:[\t -~\x80-\xff]*\r\n/
/** A complete liveness probe. The main thread's parser decides on any other request. */
const livenessProbe = new RegExp(`^${requestLine.source}(?:${header.source})*\\r\\n$`)

function formatResponse(code: string, status: string, withBody: boolean): string {
  const body = JSON.stringify({ status })
  return [
    `HTTP/1.1 ${code}`,
    'content-type: application/json; charset=utf-8',
    'cache-control: no-store',
    'x-content-type-options: nosniff',
    `content-length: ${body.length}`,
    'connection: close',
    '',
    withBody ? body : '',
  ].join('\r\n')
}

/** Answers liveness probes, and hands all other connections to the main thread through `port`. */
export function serve(port: MessagePort): void {
  let server: Server | undefined
  let watchdog: Watchdog | undefined
  const waiting = new Set<Socket>()

  const handOver = (socket: Socket, read: Uint8Array): void => {
    waiting.delete(socket)
    try {
      mainThread.tell('accept', takeDescriptor(socket), read)
    } catch {
      // The client has disconnected.
      socket.destroy()
    }
  }

  /** Returns undefined if the main thread must handle the request. */
  const responseTo = (request: string): string | undefined => {
    const { method } = livenessProbe.exec(request)?.groups ?? {}
    if (method === undefined) return undefined
    const withBody = method === 'GET'
    return watchdog?.isAlive()
      ? formatResponse('200 OK', 'ok', withBody)
      : formatResponse('503 Service Unavailable', 'stuck', withBody)
  }

  const accept = (socket: Socket): void => {
    socket.on('error', () => socket.destroy())
    if (waiting.size >= maxWaiting) {
      handOver(socket, new Uint8Array(0))
      return
    }
    waiting.add(socket)
    const timer = setTimeout(() => handOver(socket, new Uint8Array(0)), requestTimeoutMs)
    socket.once('close', () => {
      clearTimeout(timer)
      waiting.delete(socket)
    })
    socket.once('data', (read: Buffer) => {
      clearTimeout(timer)
      socket.pause()
      const response = responseTo(read.toString('latin1'))
      if (response !== undefined) socket.end(response)
      else handOver(socket, Uint8Array.from(read))
    })
  }

  const offered: ListenerProcedures = {
    listen: async (address, wanted, heartbeats) => {
      watchdog = new Watchdog(heartbeats)
      const opened = createServer(accept)
      server = opened
      opened.listen({ host: address, port: wanted })
      await once(opened, 'listening')
      return (opened.address() as AddressInfo).port
    },
    close: async () => {
      for (const socket of waiting) socket.destroy()
      server?.close()
    },
  }
  const mainThread = new Channel<MainThreadProcedures>(port, offered, { closed: () => void offered.close() })
}
