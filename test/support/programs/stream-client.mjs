// Keeps connections to stream-server.mjs open until SIGTERM, then prints the state of each. Half of the TCP
// connections also send data. stream-client.mjs ADDRESS PORT COUNT tcp|udp
import { createSocket } from 'node:dgram'
import { connect } from 'node:net'

/** @typedef {{ servers: string[], silence: number, resumedAt?: string, movedAt?: string, client?: string, last?: number, error?: string | undefined }} Flow */

const [address, port, count, protocol] = process.argv.slice(2)
/** @type {Flow[]} */
const seen = Array.from({ length: Number(count) }, () => ({ servers: [], silence: 0 }))

let running = 0
let lastTick = performance.now()

/**
 * A clock that stops while this process is paused, as all processes are when a hypervisor pauses the machine. Silence during such a pause
 * is no outage of the connection.
 */
function runningMs() {
  const now = performance.now()
  running += Math.min(now - lastTick, 100)
  lastTick = now
  return running
}
setInterval(runningMs, 20)

/**
 * Records which server responded, and the longest gap between responses.
 *
 * @param {Flow} flow
 * @param {string} answer
 */
function note(flow, answer) {
  const [server, client] = answer.split(' ')
  if (!flow.servers.includes(server)) flow.servers.push(server)
  if (flow.servers.length > 1) flow.movedAt ??= new Date().toISOString()
  flow.client = client
  const silence = runningMs() - (flow.last ?? runningMs())
  if (silence > flow.silence) Object.assign(flow, { silence, resumedAt: new Date().toISOString() })
  flow.last = runningMs()
}

/**
 * A UDP flow from one port. As in QUIC, only the first datagram has its first bit set.
 *
 * @param {Flow} flow
 */
function datagrams(flow) {
  const socket = createSocket(address.includes(':') ? 'udp6' : 'udp4')
  socket.on('message', message => note(flow, message.toString()))
  /**
   * @param {number} first
   * @param {number} size
   */
  const send = (first, size) => socket.send(Buffer.alloc(size, first), Number(port), address, () => {})
  send(0xc0, 1200)
  // The larger datagrams are fragmented.
  for (const size of [40, 2000]) setInterval(() => send(0x40, size), 20)
}

/**
 * @param {Flow} flow
 * @param {number} i
 */
function stream(flow, i) {
  const socket = connect({ host: address, port: Number(port) })
  let rest = ''
  socket.on('data', data => {
    const lines = `${rest}${data}`.split('\n')
    rest = lines.pop() ?? ''
    for (const line of lines) note(flow, line)
  })
  socket.on('error', error => {
    flow.error = /** @type {NodeJS.ErrnoException} */ (error).code
  })
  socket.on('end', () => {
    flow.error = 'ended'
  })
  if (i % 2 === 1) setInterval(() => socket.write('x'.repeat(2000)), 20)
}

for (const [i, flow] of seen.entries()) (protocol === 'udp' ? datagrams : stream)(flow, i)
process.stdout.write('open\n')
process.on('SIGTERM', async () => {
  await new Promise(resolve => setTimeout(resolve, 40))
  for (const flow of seen) flow.silence = Math.max(flow.silence, runningMs() - (flow.last ?? 0))
  process.stdout.write(`${JSON.stringify(seen)}\n`, () => process.exit())
})
