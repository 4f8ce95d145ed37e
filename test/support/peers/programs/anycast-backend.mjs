// `anycast-backend.mjs NAME` responds to each request on TCP port 80 with a line that has its name. It prints `ready` when it listens,
// and `checked` for each connection from the loopback address, which is a health check.
import { createServer } from 'node:net'

const name = process.argv[2]

const server = createServer(socket => {
  if (socket.remoteAddress === '127.0.0.1') process.stdout.write('checked\n')
  socket.on('data', () => socket.write(`${name}\n`))
  socket.on('error', () => {})
})
server.listen(80, '0.0.0.0', () => process.stdout.write('ready\n'))
