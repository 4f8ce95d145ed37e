// stream-server.mjs NAME PORT: writes its name and the client's address to each TCP connection every 20 ms,
// in lines that span several packets. Replies to each datagram with the same fields and the datagram's size.
import { createSocket } from 'node:dgram'
import { createServer } from 'node:net'

const [name, port] = process.argv.slice(2)
const plain = (address = '') => address.replace('::ffff:', '')
const server = createServer(socket => {
  const line = `${name} ${plain(socket.remoteAddress)} ${'.'.repeat(4000)}\n`
  const timer = setInterval(() => socket.write(line), 20)
  socket
    .on('error', () => {})
    .on('close', () => clearInterval(timer))
    .resume()
})
const datagrams = createSocket('udp6')
datagrams.on('message', (message, from) => {
  datagrams.send(`${name} ${plain(from.address)} ${message.length}`, from.port, from.address)
})
datagrams.bind(Number(port))
server.listen(Number(port), '::', () => process.stdout.write('ready\n'))
