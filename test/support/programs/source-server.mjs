// Replies to each datagram, and to each TCP connection at end of input, with the source IP and the byte
// count. Argument: the port.
import { createSocket } from 'node:dgram'
import { createServer } from 'node:net'

const port = Number(process.argv[2])
const plain = (address = '') => address.replace('::ffff:', '')
const server = createServer({ allowHalfOpen: true }, socket => {
  let size = 0
  socket.on('data', piece => {
    size += piece.length
  })
  socket.on('end', () => socket.end(`${plain(socket.remoteAddress)} ${size}`))
  socket.on('error', () => {})
})
server.listen(port, '::', () => process.stdout.write('ready\n'))
const datagrams = createSocket({ type: 'udp6', ipv6Only: false })
datagrams.on('message', (bytes, from) => {
  datagrams.send(`${plain(from.address)} ${bytes.length}`, from.port, from.address)
})
datagrams.bind(port)
