// `anycast-client.mjs ADDRESS FIRST_PORT` is the client of anycast-backend.mjs. It opens 60 connections that send five requests a second
// each, and prints `ready`. Until SIGTERM, it also makes one request on a new connection every 20 ms. Then it prints a `Traffic` as JSON.
//
// Source ports count up from FIRST_PORT, so that a router hashes the connections of two measurements alike. Timeouts are counted in
// ticks, so that a pause of the whole machine fails no connection.
import { once } from 'node:events'
import { connect } from 'node:net'
import { setTimeout as pause } from 'node:timers/promises'

/** @import { Socket } from 'node:net' */

const tickMs = 20
const openCount = 60
const ticksPerRequest = 10
/** Below the second after which the kernel retransmits a SYN, so a lost SYN is a failure. */
const timeoutTicks = 40
/** How long an open connection may take for its last response. After an outage, TCP can wait as long again before it retransmits. */
const recoveryTicks = 1000

const address = process.argv[2]
let nextPort = Number(process.argv[3])
let tick = 0
let isStopping = false

const dial = () => connect({ host: address, port: 80, localPort: nextPort++, noDelay: true })

class OpenConnection {
  #socket = dial()
  isWaiting = false
  isBroken = false

  constructor() {
    this.#socket.on('data', () => {
      this.isWaiting = false
    })
    this.#socket.on('error', () => {})
    this.#socket.on('close', () => {
      this.isWaiting = false
      this.isBroken = true
    })
  }

  request() {
    if (this.isWaiting || this.isBroken) return
    this.isWaiting = true
    this.#socket.write('?')
  }
}

const newConnections = { attempted: 0, lost: 0, reset: 0 }
/** @type {Set<string>} */
const servers = new Set()
/** The new connections without an outcome, and the tick at which each times out. @type {Map<Socket, number>} */
const deadlines = new Map()

/**
 * @param {Socket} socket
 * @param {'lost' | 'reset'} [failure]
 */
function finish(socket, failure) {
  if (!deadlines.delete(socket)) return
  if (failure) newConnections[failure]++
  socket.destroy()
}

function requestOnNewConnection() {
  const socket = dial()
  newConnections.attempted++
  deadlines.set(socket, tick + timeoutTicks)
  socket.write('?')
  socket.on('data', name => {
    servers.add(name.toString().trim())
    finish(socket)
  })
  socket.on('end', () => finish(socket, 'reset'))
  socket.on('error', (/** @type {NodeJS.ErrnoException} */ { code }) =>
    finish(socket, code === 'ECONNRESET' || code === 'EPIPE' ? 'reset' : 'lost'),
  )
}

const openConnections = Array.from({ length: openCount }, () => new OpenConnection())

/** Sends a request on all open connections, and resolves to the number of those that get no response. */
async function countBroken() {
  for (const connection of openConnections) connection.request()
  for (let i = 0; i < recoveryTicks && openConnections.some(({ isWaiting }) => isWaiting); i++)
    await pause(tickMs)
  return openConnections.filter(({ isWaiting, isBroken }) => isWaiting || isBroken).length
}

const unopened = await countBroken()
if (unopened > 0) throw new Error(`${unopened} of ${openCount} connections to ${address} could not be opened`)

setInterval(() => {
  tick++
  for (const [socket, deadline] of deadlines) if (tick >= deadline) finish(socket, 'lost')
  if (isStopping) return
  requestOnNewConnection()
  for (const [i, connection] of openConnections.entries())
    if (i % ticksPerRequest === tick % ticksPerRequest) connection.request()
}, tickMs)

const stopped = once(process, 'SIGTERM')
process.stdout.write('ready\n')
await stopped
isStopping = true
while (deadlines.size > 0) await pause(tickMs)
const traffic = { ...newConnections, broken: await countBroken(), servers: [...servers].sort() }
process.stdout.write(`${JSON.stringify(traffic)}\n`, () => process.exit())
