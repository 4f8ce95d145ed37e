import type { IncomingHttpHeaders } from 'node:http2'
import { createConnection } from 'node:net'
import { answerReasons } from '@carillon/runtime/unstable'
import type { HealthProbe } from './probe.ts'
import { answered, type ProbeResult } from './probe-result.ts'

/** The `ServingStatus` enum of grpc.health.v1. */
const servingStates = ['UNKNOWN', 'SERVING', 'NOT_SERVING', 'SERVICE_UNKNOWN']

/** Encodes a length-prefixed `HealthCheckRequest`, whose only field is the service name. */
function healthRequest(service: string): Buffer {
  const name = Buffer.from(service)
  const { length } = name
  const size = length < 128 ? [length] : [128 | (length & 127), length >> 7]
  const message = length === 0 ? name : Buffer.concat([Buffer.from([0x0a, ...size]), name])
  const head = Buffer.alloc(5)
  head.writeUInt32BE(message.length, 1)
  return Buffer.concat([head, message])
}

/** The failure that a response indicates, or undefined if the service is serving. */
export function healthFailure(
  host: string,
  port: number,
  headers: IncomingHttpHeaders,
  body: Buffer,
): ProbeResult {
  const { ':status': http, 'grpc-status': status, 'grpc-message': message = '' } = headers
  if (status === undefined)
    return answered(answerReasons.grpc(host, port, 'answers', `${http} without a gRPC status`))
  if (status !== '0')
    return answered(answerReasons.grpc(host, port, 'answers', `with gRPC status ${status}: ${message}`))
  // The only field is the status enum, which protobuf omits if it is 0.
  const state = body[5] === 0x08 ? (body[6] ?? 0) : 0
  if (state === 1) return undefined
  return answered(answerReasons.grpc(host, port, 'reports', `${servingStates[state] ?? state}`))
}

/** Passes if the gRPC health service reports `SERVING`. An empty `service` checks the server as a whole. */
export function grpcProbe(host: string, port: number, service: string): HealthProbe {
  const target = `gRPC on port ${port} of ${host}`
  return async timeoutMs => {
    // Loaded on demand: HTTP/2 costs 1 MB, and most hosts have no gRPC probe.
    const { connect } = await import('node:http2')
    return new Promise(resolve => {
      const socket = createConnection(port, host)
      const authority = `http://${host.includes(':') ? `[${host}]` : host}:${port}`
      const session = connect(authority, { createConnection: () => socket })
      const end = (result: ProbeResult): void => {
        clearTimeout(timer)
        session.destroy()
        // The session only ends its socket, which would keep connecting to a port that drops packets.
        socket.destroy()
        resolve(result)
      }
      const timer = setTimeout(() => end(`${target} does not answer within ${timeoutMs} ms`), timeoutMs)
      const fail = ({ code, message }: NodeJS.ErrnoException): void =>
        end(code === 'ECONNREFUSED' ? `${target} refuses connections` : `${target} fails: ${message}`)
      session.on('error', fail)
      session.once('connect', () => {
        const stream = session.request({
          ':method': 'POST',
          ':path': '/grpc.health.v1.Health/Check',
          'content-type': 'application/grpc',
          te: 'trailers',
        })
        let headers: IncomingHttpHeaders = {}
        const chunks: Buffer[] = []
        const note = (more: IncomingHttpHeaders): void => {
          headers = { ...headers, ...more }
        }
        stream.on('error', fail)
        stream.on('response', note)
        stream.on('trailers', note)
        stream.on('data', (chunk: Buffer) => chunks.push(chunk))
        stream.on('end', () => end(healthFailure(host, port, headers, Buffer.concat(chunks))))
        stream.end(healthRequest(service))
      })
    })
  }
}
