// `steady-client.mjs ADDRESS PORT` opens a TCP connection every 20 ms, and prints `ok` or the error for each.
// It has no timeout, which a paused machine would trigger: a lost SYN shows in the kernel's retransmission counter.
import { connect } from 'node:net'

setInterval(() => {
  const socket = connect({ host: process.argv[2] ?? '', port: Number(process.argv[3]) })
  socket.once('error', error => process.stdout.write(`${error.message}\n`))
  socket.once('connect', () => {
    process.stdout.write('ok\n')
    socket.resetAndDestroy()
  })
}, 20)
