import { createServer } from 'node:http'
import { handleSignals } from '../shutdown/signals.ts'

// Runs as a process in a lab host: `web-server.js NODE PORT` responds with the name of its node.
const [node = '', port = '80'] = process.argv.slice(2)
handleSignals()

createServer((_request, response) => {
  response.setHeader('connection', 'close')
  response.end(`${node}\n`)
}).listen(Number(port), '::', () => process.stdout.write('ready\n'))
