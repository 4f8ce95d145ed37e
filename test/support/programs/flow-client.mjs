// Keeps flows to flow-server.mjs open, and sends requests on them. Controlled by IPC messages; see support/flows.ts.
import { createSocket } from 'node:dgram'
import { connect } from 'node:net'
import { createInterface } from 'node:readline'

/** @import { Command, FlowOptions, FlowRequest, Reply } from '../lab/flows.ts' */
/** @typedef {{ send(request: FlowRequest): void, close(): void, settle?: (line: string) => void, error?: string }} Flow */

/** @type {Map<number, Flow>} */
const flows = new Map()

/**
 * @param {FlowOptions} options
 * @returns {Flow}
 */
function tcp({ to, port, localPort }) {
  const socket = connect({ host: to, port, noDelay: true, ...(localPort && { localPort }) })
  /** @type {Flow} */
  const flow = {
    send: ({ up = 0, down = 0 }) => void socket.write(`${down} ${'.'.repeat(up)}\n`),
    close: () => void socket.end(),
  }
  socket.on('error', error => {
    const { code } = /** @type {NodeJS.ErrnoException} */ (error)
    flow.error = code === 'ECONNRESET' ? 'reset' : String(code)
    flow.settle?.(flow.error)
  })
  createInterface(socket)
    .on('error', () => {})
    .on('line', line => flow.settle?.(line))
  return flow
}

/**
 * @param {FlowOptions} options
 * @returns {Flow}
 */
function udp({ to, port, localPort }) {
  const socket = createSocket(to.includes(':') ? 'udp6' : 'udp4').bind(localPort)
  /** @type {Flow} */
  const flow = {
    send: ({ up = 1, byte = 0 }) => socket.send(Buffer.alloc(up, byte), port, to, () => {}),
    close: () => void socket.close(),
  }
  socket.on('message', message => flow.settle?.(message.toString()))
  return flow
}

/**
 * @param {Flow} flow
 * @param {FlowRequest} request
 * @returns {Promise<Reply>}
 */
function ask(flow, request) {
  const from = performance.now()
  return new Promise(resolve => {
    const timer = setTimeout(() => flow.settle?.('timeout'), request.timeoutMs ?? 5000)
    flow.settle = line => {
      const [result = '', client] = line.split(' ')
      clearTimeout(timer)
      resolve({ result, ms: performance.now() - from, ...(client && { client }) })
    }
    if (flow.error) flow.settle(flow.error)
    else flow.send(request)
  })
}

process.on('message', async message => {
  const { id, flow: key, open, request } = /** @type {Command} */ (message)
  if (open) flows.set(key, (open.protocol === 'udp' ? udp : tcp)(open))
  const flow = /** @type {Flow} */ (flows.get(key))
  if (request) process.send?.({ id, reply: await ask(flow, request) })
  else flow.close()
})
