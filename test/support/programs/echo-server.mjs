// echo-server.mjs NAME PORT: replies to each HTTP request and each datagram with a line that has its name and the
// client's address, followed by the bytes that it received.
import { createSocket } from 'node:dgram'
import { createServer } from 'node:http'

const [name, port] = process.argv.slice(2)
const header = (address = '') => `${name} ${address.replace('::ffff:', '')}\n`
createServer((request, response) => {
  response.write(header(request.socket.remoteAddress))
  request.pipe(response)
}).listen(Number(port), '::')
const datagrams = createSocket('udp6')
datagrams.on('message', (message, from) => {
  datagrams.send([header(from.address), message], from.port, from.address)
})
datagrams.bind(Number(port))
