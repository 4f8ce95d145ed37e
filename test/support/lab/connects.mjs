// Runs inside a lab host: `connects.mjs ADDRESS PORT EVERY_MS` opens TCP connections at a fixed rate. Prints
// the start time of each failed connection, in milliseconds of the monotonic clock.
import { connect } from 'node:net'

const [host, port, every] = process.argv.slice(2)
// The kernel retransmits a SYN after 1 s, so a connection that takes half as long has lost a packet.
const timeoutMs = 500

setInterval(() => {
  const began = Number(process.hrtime.bigint()) / 1e6
  const socket = connect({ host, port: Number(port) })
  const lost = () => {
    process.stdout.write(`${began}\n`)
    socket.destroy()
  }
  socket.setTimeout(timeoutMs, lost)
  socket.once('error', lost)
  socket.once('connect', () => socket.resetAndDestroy())
}, Number(every))
