// Opens a TCP connection every 20 ms and prints the start time and response of each, in order of completion.
// With "udp" it sends one datagram. Arguments: address, port, number of bytes, number of connections, protocol.
import { createSocket } from 'node:dgram'
import { connect } from 'node:net'
import { setTimeout as pause } from 'node:timers/promises'

const [host, port, size, count, protocol = 'tcp'] = process.argv.slice(2)
/**
 * @param {number} at
 * @param {string | Buffer} answer
 */
const report = (at, answer) => process.stdout.write(`${Math.round(at)} ${answer}\n`)
const now = () => performance.timeOrigin + performance.now()

if (protocol === 'udp') {
  const socket = createSocket(host.includes(':') ? 'udp6' : 'udp4')
  const at = now()
  const late = setTimeout(() => {
    report(at, 'none')
    socket.close()
  }, 2000)
  socket.on('message', bytes => {
    clearTimeout(late)
    report(at, bytes)
    socket.close()
  })
  socket.send(Buffer.alloc(Number(size)), Number(port), host)
} else
  for (let i = 0; i < Number(count); i++) {
    const at = now()
    const socket = connect({ host, port: Number(port), allowHalfOpen: true })
    let answer = ''
    const late = setTimeout(() => socket.destroy(), 1000)
    socket.on('connect', () => socket.end(Buffer.alloc(Number(size))))
    socket.on('data', piece => {
      answer += piece
    })
    socket.on('error', () => {})
    socket.on('close', () => {
      clearTimeout(late)
      report(at, answer || 'none')
    })
    await pause(20)
  }
