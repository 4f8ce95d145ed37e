// `steady-client.mjs ADDRESS PORT` opens a TCP connection every 20 ms, and prints a JSON line for each.
// It has no timeout, which a paused machine would trigger: a lost SYN shows in the kernel's retransmission counter.
import { connect } from 'node:net'

setInterval(() => {
  const from = Date.now()
  /** @param {string} [result] */
  const report = result => process.stdout.write(`${JSON.stringify({ result, from, until: Date.now() })}\n`)
  const socket = connect({ host: process.argv[2] ?? '', port: Number(process.argv[3]) })
  socket.once('error', (/** @type {NodeJS.ErrnoException} */ error) => report(error.code))
  socket.once('connect', () => {
    report('ok')
    socket.resetAndDestroy()
  })
}, 20)
