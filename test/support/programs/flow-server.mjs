// flow-server.mjs PORT ADDRESS...: one Pod for each address. Answers each TCP line and each datagram with the Pod's address and the
// client's address. A line that starts with a number is answered with that much padding.
import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import { createServer } from 'node:net'
import { createInterface } from 'node:readline'

const [port, ...addresses] = process.argv.slice(2)

for (const address of addresses) {
  const server = createServer(socket => {
    socket.on('error', () => {})
    createInterface(socket)
      .on('error', () => {})
      .on('line', line => {
        socket.write(`${address} ${socket.remoteAddress} ${'.'.repeat(Number.parseInt(line, 10) || 0)}\n`)
      })
  })
  await once(server.listen({ host: address, port: Number(port), backlog: 2048 }), 'listening')
  // The default buffer drops part of a burst of large datagrams while this process waits for a CPU.
  const datagrams = createSocket({ type: address.includes(':') ? 'udp6' : 'udp4', recvBufferSize: 1 << 20 })
  datagrams.on('message', (_, from) => datagrams.send(`${address} ${from.address}`, from.port, from.address))
  await once(datagrams.bind(Number(port), address), 'listening')
}
process.stdout.write('ready\n')
