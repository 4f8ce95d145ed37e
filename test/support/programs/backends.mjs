// `backends.mjs NODE FILE` listens on the port of each backend that runs on this node, and reads the file again on SIGHUP.
// FILE is a JSON list of `{ address, port, node }`.
import { readFileSync } from 'node:fs'
import { createServer } from 'node:net'

const [name, file] = process.argv.slice(2)
const servers = new Map()

function reconcile() {
  for (const { port, node } of JSON.parse(readFileSync(file, 'utf8'))) {
    if (node !== name) {
      servers.get(port)?.close()
      servers.delete(port)
    } else if (!servers.has(port)) {
      // A health check may reset its connection.
      const server = createServer(socket => socket.on('error', () => {}).end(name))
      servers.set(port, server.listen(port))
    }
  }
}

process.on('SIGHUP', reconcile)
reconcile()
process.stdout.write('ready\n')
