// Runs inside a lab host: `holds.mjs ADDRESS PORT` keeps one TCP connection open and writes to it every 20
// ms. Whenever the connection breaks or times out, it prints the monotonic time in milliseconds and
// reconnects. Without ADDRESS it is the echo server.
import { connect, createServer } from 'node:net'

const [port, host] = process.argv.slice(2).reverse()
const timeoutMs = 500

function hold() {
  const socket = connect({ host, port: Number(port) })
  const writer = setInterval(() => socket.write('.'), 20)
  let receivedAt = Date.now()
  const watchdog = setInterval(() => Date.now() - receivedAt > timeoutMs && socket.destroy(), 20)
  socket.on('data', () => {
    receivedAt = Date.now()
  })
  socket.on('error', () => {})
  socket.once('close', () => {
    clearInterval(writer)
    clearInterval(watchdog)
    process.stdout.write(`${Number(process.hrtime.bigint()) / 1e6}\n`)
    setTimeout(hold, 100)
  })
}

if (host === undefined)
  createServer(socket => {
    socket.on('error', () => {})
    socket.pipe(socket)
  }).listen(Number(port), '::', () => process.stdout.write('ready\n'))
else hold()
