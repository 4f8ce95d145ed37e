// `udp-probes.mjs serve ADDRESS` echoes datagrams. `udp-probes.mjs probe ADDRESS` prints "ready", and waits for input. It then sends
// a datagram every 20 ms, and prints a JSON line for each. Every probe has a new socket, so a NAT gateway sees a new flow.
import { createSocket } from 'node:dgram'

const [mode, address = ''] = process.argv.slice(2)
const type = address.includes(':') ? 'udp6' : 'udp4'
const port = 7000
const intervalMs = 20
const timeoutMs = 2000

function probe() {
  const socket = createSocket(type)
  const sentAt = Date.now()
  // After a pause of this process, timers run before pending replies are read. `setImmediate` runs after them.
  const timer = setTimeout(() => setImmediate(finish), timeoutMs)
  let isFinished = false

  /** @param {number} [repliedAt] */
  function finish(repliedAt) {
    if (isFinished) return
    isFinished = true
    clearTimeout(timer)
    socket.close()
    process.stdout.write(`${JSON.stringify({ sentAt, repliedAt })}\n`)
  }

  socket.once('message', () => finish(Date.now()))
  // A probe that cannot be sent times out like a lost one.
  socket.send('probe', port, address, () => {})
}

if (mode === 'serve') {
  const socket = createSocket(type)
  socket.on('message', (message, sender) => socket.send(message, sender.port, sender.address, () => {}))
  socket.bind(port, address)
} else {
  process.stdin.once('data', () => {
    probe()
    setInterval(probe, intervalMs)
  })
  process.stdout.write('ready\n')
}
