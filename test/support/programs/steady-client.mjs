// `steady-client.mjs ADDRESS PORT` opens a TCP connection every 20 ms, and prints a JSON line for each.
// It has no timeout, which a paused machine would trigger: a lost SYN shows in the kernel's retransmission counter.
import { connect } from 'node:net'

const intervalMs = 20

// If the next hop changes during a connection, the former one misses its RST, and keeps the socket. A SYN from the same source port
// would then be retransmitted, although nothing was lost. The ports therefore follow the clock, and repeat only after four minutes.
const [firstPort, portCount] = [16_000, 12_000]
let tick = Math.floor(Date.now() / intervalMs)

setInterval(() => {
  tick++
  const from = Date.now()
  /** @param {string} [result] */
  const report = result => process.stdout.write(`${JSON.stringify({ result, from, until: Date.now() })}\n`)
  const localPort = firstPort + (tick % portCount)
  const socket = connect({ host: process.argv[2] ?? '', port: Number(process.argv[3]), localPort })
  socket.once('error', (/** @type {NodeJS.ErrnoException} */ error) => report(error.code))
  socket.once('connect', () => {
    report('ok')
    socket.resetAndDestroy()
  })
}, intervalMs)
